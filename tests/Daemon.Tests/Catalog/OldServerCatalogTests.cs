using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Catalog;

/// <summary>Tests catalog writes while a server is too old for state level 1, and after its upgrade.</summary>
public sealed class OldServerCatalogTests : IAsyncLifetime
{
    private TestServer _server = null!;
    private Func<string, ServerTags?> _upgraded = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _upgraded = _server.FindLevelTags;
        _server.FindLevelTags = static _ => null;
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Agent_syncs_without_localities_and_adds_them_after_the_upgrade()
    {
        var west = new Locality("west", "a");
        using var wheel = new TimerWheel();
        var local = new LocalState(new LocalStateOptions("a", TimeSpan.FromMinutes(5)), wheel);
        var node = new NodeRegistration("11111111-0000-0000-0000-000000000001", "a", "10.0.0.1", "dc1", null, west);
        using var sync = new CatalogSync(local, _server.Services, node, new TokenStore(), NoMetrics.Instance, NullLogger.Instance);
        local.AddService(new NodeService { Id = "web", Service = "web", Weights = ServiceWeights.Default, Locality = west }, "");

        Assert.Null(await sync.SyncFullAsync(CancellationToken.None));
        CheckServiceNode trimmed = Stored();
        Assert.Equal((null, null), (trimmed.Node.Locality, trimmed.Service.Locality));
        Assert.Null(await sync.SyncFullAsync(CancellationToken.None));
        Assert.Equal((trimmed.Node.ModifyIndex, trimmed.Service.ModifyIndex), (Stored().Node.ModifyIndex, Stored().Service.ModifyIndex));
        Assert.Empty(local.Rejections());
        Assert.Empty(local.ServiceIdsToSync(all: false));

        _server.FindLevelTags = _upgraded;
        Assert.Null(await sync.SyncFullAsync(CancellationToken.None));
        Assert.Equal((west, west, 1), (Stored().Node.Locality, Stored().Service.Locality, _server.Store.Current.Level));

        CheckServiceNode Stored() => Assert.Single(_server.Store.Current.CheckServiceNodes("web", null).Value);
    }

    [Theory]
    [InlineData("catalog/register", """{"Node":"n1","Address":"a","Service":{"Kind":"connect-proxy","Service":"p","Port":1,"Proxy":{"DestinationServiceName":"z","Mode":"transparent"}}}""")]
    [InlineData("config", """{"Kind":"service-defaults","Name":"z","Mode":"transparent"}""")]
    public async Task Transparent_mode_succeeds_without_virtual_ips(string path, string body)
    {
        Assert.Equal("true", (await _server.PutAsync("/v1/" + path, body)).Body);
        Assert.Equal((0, false), (_server.Store.Current.Level, _server.Store.Current.HasVirtualIps));
        _server.FindLevelTags = _upgraded;
        Assert.Equal("true", (await _server.PutAsync("/v1/" + path, body)).Body);
        Assert.Equal("240.0.0.1", _server.Store.Current.GetVirtualIps("z", null).Value?.Automatic);
    }

    [Theory]
    [InlineData("catalog/register", """{"Node":"n1","Address":"a","Check":{"Name":"c","Type":"session","Definition":{"SessionName":"s"}}}""", "session checks")]
    [InlineData("txn", """[{"KV":{"Verb":"get-or-empty","Key":"a"}},{"KV":{"Verb":"set","Key":"b"}}]""", "get-or-empty")]
    [InlineData("internal/service-virtual-ip", """{"Service":"web"}""", "virtual IPs")]
    public async Task Content_that_old_servers_would_misapply_is_rejected(string path, string body, string feature)
    {
        Reply reply = await _server.PutAsync("/v1/" + path, body);
        Assert.Equal(400, reply.Status);
        Assert.Contains(feature + " need newer servers", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_only_transaction_needs_no_level() =>
        Assert.Equal(200, (await _server.PutAsync("/v1/txn", """[{"KV":{"Verb":"get-or-empty","Key":"a"}}]""")).Status);
}

using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Leader;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class ConfigEntryBootstrapTests
{
    [Fact]
    public async Task An_entry_that_an_old_server_cannot_store_does_not_cost_the_leadership()
    {
        await using TestServer server = await TestServer.StartAsync();
        server.FindLevelTags = static _ => null;
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [new TcpRouteConfigEntry { Name = "route" }, new ServiceConfigEntry { Name = "web" }],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal("web", Assert.Single(server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value).Name);
    }

    [Fact]
    public async Task Bootstrap_entries_are_written_once()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"grpc"}""");
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [new ServiceConfigEntry { Name = "web", Protocol = "http" }, new ServiceConfigEntry { Name = "own" }],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal(
            [("own", ""), ("web", "grpc")],
            server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value.Cast<ServiceConfigEntry>()
                .Select(static entry => (entry.Name, entry.Protocol)));
        ulong written = server.Raft.LastIndex;
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal(written, server.Raft.LastIndex);
    }

    [Fact]
    public async Task Error_of_Raft_is_not_skipped()
    {
        await using TestServer server = await TestServer.StartAsync();
        var bootstrap = new ConfigEntryBootstrap(server, new CommandProposer(new StubConsensus()), NullLogger.Instance)
        {
            Entries = [new ServiceConfigEntry { Name = "web" }],
        };
        Assert.EndsWith(RaftErrors.NotLeader, await bootstrap.StartAsync(default), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Intentions_are_written_once_the_legacy_ones_are_migrated()
    {
        var routing = new PrimaryRouting(isEnabled: true, "dc1", "dc1", static () => false) { HasMesh = true };
        await using TestServer server = await TestServer.StartAsync(acl: new TestAcl { Routing = routing });
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [new ServiceIntentionsConfigEntry { Name = "web" }],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.False(IsStored());
        await server.MigrateIntentionsAsync();
        await Until.True(IsStored);
        await bootstrap.StopAsync();

        bool IsStored() => server.Store.Current.ConfigEntry(ConfigEntryKinds.ServiceIntentions, "web", watches: null).Value is not null;
    }
}

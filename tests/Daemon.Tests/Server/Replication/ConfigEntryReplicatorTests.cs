using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

public sealed class ConfigEntryReplicatorTests : IAsyncLifetime
{
    private static readonly IConfigEntry s_defaults = new ServiceConfigEntry { Name = "web", Protocol = "http" };
    private static readonly IConfigEntry s_router = new ServiceRouterConfigEntry { Name = "web" };
    private static readonly IConfigEntry s_ownOnly = new ServiceConfigEntry { Name = "own" };

    private readonly List<IConfigEntry> _there = [];
    private TestServer _server = null!;
    private TestPort _primary = null!;
    private string? _listError;
    private (string Known, string Unknown)? _renamedField;

    /// <summary>An entry that exists in the primary datacenter but is omitted from its list reply.</summary>
    private IConfigEntry? _unlisted;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(datacenter: "dc2", routing: new PrimaryRouting(isEnabled: false, "dc2", "dc1", static () => false));
        _primary = TestPort.Open(new MethodTable()
            .Serve(CreateNewerListAll(), _ => new(_listError is null
                ? RpcResult<ReplicatedEntries>.Ok(new([.. _there]), new QueryMeta(7, 0, KnownLeader: true))
                : RpcResult<ReplicatedEntries>.Fail(_listError)))
            .Serve(ConfigEntryMethods.Get, request => new(RpcResult<IConfigEntry?>.Ok(request.Name == _unlisted?.Name ? _unlisted : null))));
        _server.Datacenters.Add("dc1", "n1", _primary.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _primary.DisposeAsync();
    }

    [Fact]
    public async Task Entries_converge_with_the_primary()
    {
        await StoreAsync(s_ownOnly);
        // The primary lists entries by kind and name, so routers can precede the defaults they depend on.
        _there.AddRange([s_router, s_defaults]);
        Assert.Null(await ReplicateAsync());
        Assert.Equal(["service-defaults/web", "service-router/web"], Names());

        ulong written = _server.Raft.LastIndex;
        Assert.Null(await ReplicateAsync());
        Assert.Equal(written, _server.Raft.LastIndex);

        _there.Clear();
        Assert.Null(await ReplicateAsync());
        Assert.Empty(Names());
    }

    [Fact]
    public async Task Rejected_entry_is_reported_and_does_not_block_others()
    {
        _there.AddRange([s_router, s_ownOnly]);
        Assert.StartsWith("Failed to apply config entry upsert: ", (await ReplicateAsync())?.Message, StringComparison.Ordinal);
        Assert.Equal(["service-defaults/own"], Names());
    }

    [Fact]
    public async Task Entry_that_needs_newer_servers_is_left_out_until_they_are_upgraded()
    {
        var current = _server.FindLevelTags;
        _server.FindLevelTags = static _ => null;
        _there.AddRange([new ServiceConfigEntry { Name = "new", MutualTlsMode = "strict" }, s_defaults]);
        Assert.StartsWith("config entry service-defaults/new is not replicated: ", (await ReplicateAsync())?.Message, StringComparison.Ordinal);
        Assert.Equal(["service-defaults/web"], Names());

        _server.FindLevelTags = current;
        Assert.Null(await ReplicateAsync());
        Assert.Equal(["service-defaults/new", "service-defaults/web"], Names());
    }

    [Fact]
    public async Task Statuses_and_derived_entries_are_local_to_each_datacenter()
    {
        var route = new TcpRouteConfigEntry { Name = "db", Status = new() { Conditions = [new() { Type = "Accepted" }] } };
        _there.Add(route);
        Assert.Null(await ReplicateAsync());
        Assert.Equal(1, _server.Store.Current.Level);
        Assert.Null(((IStatusEntry)_server.Store.Current.ConfigEntry("tcp-route", "db", watches: null).Value!).Status.Conditions);

        await StoreAsync(new BoundApiGatewayConfigEntry { Name = "gw" });
        ulong written = _server.Raft.LastIndex;
        Assert.Null(await ReplicateAsync());
        Assert.Equal(written, _server.Raft.LastIndex);
    }

    [Fact]
    public async Task Failure_of_the_primary_changes_nothing()
    {
        await StoreAsync(s_ownOnly);
        _listError = "no path";
        Assert.Equal("failed to retrieve remote config entries: rpc error making call: no path", (await ReplicateAsync())?.Message);
        Assert.Equal(["service-defaults/own"], Names());
    }

    [Fact]
    public async Task Entry_that_is_missing_from_the_list_but_exists_is_not_deleted()
    {
        await StoreAsync(s_ownOnly);
        _unlisted = s_ownOnly;
        Assert.Null(await ReplicateAsync());
        Assert.Equal(["service-defaults/own"], Names());
    }

    [Fact]
    public async Task Listener_with_unknown_TLS_settings_is_removed_and_logged_once()
    {
        IngressListener[] listeners = [new(443, "tcp", [new("web", null, null)])];
        _there.AddRange([new IngressGatewayConfigEntry { Name = "edge", Tls = new(Enabled: true), Listeners = listeners }, s_ownOnly]);
        _renamedField = ("Enabled", "Unknown");
        var log = new LogLines();
        var replicator = new ConfigEntryReplicator(_server, _server.Commands, log);
        var primary = new PrimaryReader(_server, _server.OtherDatacenters, static () => "", NullLogger.Instance);
        Assert.Null(await replicator.ReplicateAsync(primary, default));
        ulong written = _server.Raft.LastIndex;
        Assert.Null(await replicator.ReplicateAsync(primary, default));

        Assert.Equal(written, _server.Raft.LastIndex);
        Assert.Equal(["ingress-gateway/edge", "service-defaults/own"], Names());
        Assert.Empty(((IngressGatewayConfigEntry)_server.Store.Current.ConfigEntry("ingress-gateway", "edge", null).Value!).Listeners!);
        Assert.Single(log.Lines, static line => line.EndsWith("edge: removed the listener on port 443 (unsupported: Unknown)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Intentions_whose_sources_have_all_moved_to_another_partition_are_deleted()
    {
        var source = new SourceIntention { Name = "web", Action = "allow" };
        await StoreAsync(new ServiceIntentionsConfigEntry { Name = "db", Sources = [source] });
        _there.Add(_unlisted = new ServiceIntentionsConfigEntry { Name = "db", Sources = [source with { Description = "other" }] });
        _renamedField = ("Description", "Partition");
        Assert.Null(await ReplicateAsync());
        Assert.Empty(Names());
    }

    /// <summary>Serves the list as a newer version would, with <see cref="_renamedField"/> under a name that this version lacks.</summary>
    private ServiceMethod<ConfigEntryListAllRequest, ReplicatedEntries> CreateNewerListAll()
    {
        var real = ConfigEntryMethods.ListAll;
        return new(real.Name, real.Route, RpcScheduling.ThreadPool, real.WriteRequest, real.ReadRequest, Write, real.ReadReply) { Access = real.Access };

        void Write(MsgPackWriter writer, RpcResult<ReplicatedEntries> reply)
        {
            var buffer = new ArrayBufferWriter<byte>();
            real.WriteReply(new MsgPackWriter(buffer), reply);
            string encoded = Encoding.Latin1.GetString(new MsgPackReader(buffer.WrittenSpan).ReadBytesInPlace(out _));
            if (_renamedField is var (known, unknown)) encoded = encoded.Replace(EncodeKey(known), EncodeKey(unknown), StringComparison.Ordinal);
            writer.WriteBytes(Encoding.Latin1.GetBytes(encoded));
        }

        static string EncodeKey(string name) => (char)(0xa0 | name.Length) + name;
    }

    private ValueTask<ReplicationError?> ReplicateAsync() => new ConfigEntryReplicator(_server, _server.Commands, NullLogger.Instance)
        .ReplicateAsync(new PrimaryReader(_server, _server.OtherDatacenters, static () => "", NullLogger.Instance), default);

    private async Task StoreAsync(IConfigEntry entry) => Assert.Null(ProposalError.Describe(
        await _server.Commands.ProposeAsync(new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry })));

    private IEnumerable<string> Names() => _server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value
        .Select(static entry => $"{entry.EntryKind}/{entry.Name}").Order(StringComparer.Ordinal);
}

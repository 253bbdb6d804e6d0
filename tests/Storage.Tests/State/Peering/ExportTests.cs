using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests what the <c>exported-services</c> entry exports, and what it requires of discovery chains.</summary>
public sealed class ExportTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public ExportTests() => _fixture.AddPeers("east", "west");

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Peer_gets_the_names_that_list_it_and_the_wildcard_only_local_typical_services()
    {
        foreach (string name in (string[])["consul", "db", "web"]) _fixture.Register("n1", service: StateFixture.Service(name));
        _fixture.Register("n1", service: Proxy("web"));
        _fixture.Import("west", "imported", PeeringRows.Instance("n1", "imported", "imported"));
        Write(Exports(("*", "east"), ("web", "east"), ("none", "west"), ("Consul", "west"), ("db", "WEST"), ("db", "unknown")));
        Assert.Equal(["db", "web"], _fixture.State.ExportedServices("east", null).Value);
        Assert.Equal(["none"], _fixture.State.ExportedServices("west", null).Value);
        Assert.Empty(_fixture.State.ExportedServices("unknown", null).Value);
        Assert.Equal(["east"], _fixture.State.ConsumersOf("db", null).Value);
        Assert.Empty(_fixture.State.ConsumersOf("consul", null).Value);
        Assert.Equal(
            ["db: WEST east unknown", "none: west", "web: east"],
            _fixture.State.ResolvedExports(null).Value.Select(static export => $"{export.Service}: {string.Join(' ', export.Peers)}"));
        Assert.All(["east", "west"], peer => Assert.Null(_fixture.Write(new TrustBundleWriteRequest(new() { PeerName = peer }))));
        Assert.Equal("east", Assert.Single(_fixture.State.TrustBundlesOfConsumers("web", null).Value).PeerName);

        _fixture.Write(new PeeringTerminateRequest(PeeringRows.Acceptor("east").Id));
        Assert.Empty(_fixture.State.ExportedServices("east", null).Value);
        Assert.Empty(_fixture.State.TrustBundlesOfConsumers("web", null).Value);
    }

    [Fact]
    public async Task Each_way_into_the_mesh_adds_a_service_and_fires_the_watch()
    {
        Write(Exports(("a", "east"), ("b", "east"), ("c", "east"), ("d", "east"), ("plain", "east")));
        Action[] steps =
        [
            () => _fixture.Register("n1", service: Proxy("a")),
            () => _fixture.Register("n1", service: StateFixture.Service("b") with { Connect = new(true, null) }),
            () => Write(new ServiceResolverConfigEntry { Name = "c" }),
            () => Write(new TerminatingGatewayConfigEntry { Name = "gateway", Services = [new("d", "", "", "", "")] }),
        ];
        foreach (Action step in steps)
        {
            var watches = new WatchSet();
            _fixture.State.ExportedMeshServices("east", watches);
            ValueTask<WakeReason> wait = _fixture.WaitAsync(watches);
            step();
            Assert.Equal(0, _fixture.Store.Watches.Sleeping);
            await wait;
            Assert.Equal(_fixture.Index, _fixture.State.ExportedMeshServices("east", null).Index);
        }

        Assert.Equal(["a", "b", "c", "d"], _fixture.State.ExportedMeshServices("east", null).Value);
    }

    [Fact]
    public void Chain_of_an_exported_service_stays_in_the_datacenter()
    {
        const string Prefix = "peer exported service \"db\" ";
        ServiceResolverConfigEntry remote = Redirect("db", new("", "", "", "dc2"));
        ServiceResolverConfigEntry renamed = Redirect("db", new("db2", "", "", ""));
        Assert.Null(Check(remote));
        Write(Exports(("db", "east")));
        Assert.Equal(Prefix + "contains cross-datacenter resolver redirect", Check(remote));
        Assert.Equal(Prefix + "contains cross-peer resolver redirect", Check(Redirect("db", new("db", "", "", "") { Peer = "p" })));
        Assert.Equal(Prefix + "contains cross-datacenter failover", Check(Failover(new("", "", "", ["dc2"]))));
        Assert.Equal(Prefix + "contains cross-datacenter failover", Check(Failover(new("", "", "", null) { Targets = [new() { Datacenter = "dc2" }] })));
        Assert.Null(Check(Failover(new("", "", "", null) { Targets = [new() { Peer = "p" }] })));
        Assert.Equal(
            Prefix + "uses protocol=\"tcp\" and cannot introduce new discovery chain targets like \"db2.default.default.dc1\"", Check(renamed));

        Assert.All(["db", "db2"], name => Write(new ServiceConfigEntry { Name = name, Protocol = "http" }));
        Assert.Null(Check(renamed));
        Write(renamed);
        Assert.Equal(Prefix + "contains cross-datacenter resolver redirect", Check(remote with { Name = "db2" }));
    }

    [Fact]
    public void Remote_chain_cannot_be_exported_but_one_that_is_exported_blocks_no_other_write()
    {
        Write(Redirect("db", new("", "", "", "dc2")));
        Assert.NotNull(Check(Exports(("db", "east"))));
        Assert.NotNull(Check(Exports(("*", "east"))));
        Write(Exports(("db", "east")));
        Assert.Null(Check(Exports(("db", "east"), ("web", "east"))));
        Assert.Null(Check(new ServiceResolverConfigEntry { Name = "web" }));
        Assert.Null(_fixture.State.CheckExportedChains(ConfigEntryKinds.ServiceResolver, "db", proposed: null));
    }

    private static ExportedServicesConfigEntry Exports(params (string Service, string Peer)[] exports) => new()
    {
        Name = "default",
        Services = [.. exports.Select(static export => new ExportedService { Name = export.Service, Consumers = [new() { Peer = export.Peer }] })],
    };

    private static NodeService Proxy(string destination) => StateFixture.Service(destination + "-proxy") with
    {
        Kind = ServiceKinds.ConnectProxy,
        Proxy = new ServiceProxy { DestinationServiceName = destination },
    };

    private static ServiceResolverConfigEntry Redirect(string name, ServiceResolverRedirect redirect) => new() { Name = name, Redirect = redirect };

    private static ServiceResolverConfigEntry Failover(ServiceResolverFailover failover) =>
        new() { Name = "db", Failover = SortedMap<ServiceResolverFailover>.Create([new("*", failover)]) };

    private string? Check(IConfigEntry entry) => _fixture.State.CheckExportedChains(entry.EntryKind, entry.Name, entry);

    private void Write(IConfigEntry entry) => Assert.Equal(true, _fixture.Write(new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry }));
}

using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using static Consul.Fast.Storage.Tests.State.PeeringRows;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests the catalogs of cluster peers, and the transactions that write them.</summary>
public sealed class ImportTests : IDisposable
{
    private const string NodeId = "11111111-1111-1111-1111-111111111111";

    private readonly StateFixture _fixture = new();

    public ImportTests() => _fixture.AddPeers("east", "west");

    private ClusterState East => _fixture.State.ImportedFrom("EAST");

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Import_of_the_same_names_leaves_the_local_tables_alone()
    {
        _fixture.Register("n1", NodeId, StateFixture.Service("web"), StateFixture.Check("n1", "web:overall-check", serviceId: "web"));
        _fixture.CreateSession("n1", checks: "web:overall-check");
        StateTables before = _fixture.State.Tables;
        CheckServiceNode instance = Instance("n1", "web", "web", CheckStatus.Maintenance);
        _fixture.Import("east", "web", instance with { Node = instance.Node with { Id = NodeId, PeerName = "west" } });
        Assert.Equal(["n1/web web:80 critical"], East.DescribeInstances());
        Assert.Equal(["east"], _fixture.State.ImportingPeers(null));
        Assert.Null(_fixture.Apply(new DeregisterRequest { Node = "n1", PeerName = "east" }));
        Assert.Empty(East.DescribeInstances());
        Assert.Equal(before, _fixture.State.Tables with { Generic = before.Generic });
    }

    [Theory]
    [InlineData("")]
    [InlineData("east")]
    public async Task Watches_fire_only_for_their_own_catalog(string peer)
    {
        Action<ClusterState, WatchSet>[] queries =
        [
            static (state, w) => state.Nodes(w), static (state, w) => state.Services(w), static (state, w) => state.ServiceNodes("web", w),
            static (state, w) => state.NodeServices("n1", w), static (state, w) => state.NodeService("n1", "web", w),
            static (state, w) => state.CheckServiceNodes("web", w), static (state, w) => state.CheckConnectServiceNodes("web", w),
            static (state, w) => state.NodeChecks("n1", w), static (state, w) => state.ServiceChecks("web", w),
            static (state, w) => state.ChecksInState("passing", w), static (state, w) => state.NodeDump(w),
            static (state, w) => state.ServiceDump("", w), static (state, w) => state.ServiceNodesByAddress("a", w),
            static (state, w) => ClusterState.WatchHealth("web", w, state.PeerName),
        ];
        var waits = new List<Task<WakeReason>>();
        foreach (Action<ClusterState, WatchSet> query in queries)
        {
            var watches = new WatchSet();
            query(_fixture.State.ImportedFrom(peer), watches);
            waits.Add(_fixture.WaitAsync(watches).AsTask());
        }

        foreach (string other in ((string[])["", "east", "west"]).Except([peer])) Register(other);
        Assert.Equal(queries.Length, _fixture.Store.Watches.Sleeping);
        Register(peer);
        Assert.Equal(0, _fixture.Store.Watches.Sleeping);
        await Task.WhenAll(waits);

        void Register(string owner) => Assert.Null(_fixture.Apply(new RegisterRequest
        {
            PeerName = owner,
            Node = "n1",
            Service = StateFixture.Service("web") with { Connect = new(true, null) },
            Check = StateFixture.Check("n1", "c", serviceId: "web"),
        }));
    }

    [Fact]
    public void Large_import_is_split_between_instances_and_one_change_writes_only_its_row()
    {
        CheckServiceNode[] instances = [.. Enumerable.Range(0, 1000).Select(static i => Instance($"n{i}", "web", $"web-{i}"))];
        TxnRequest[] requests = _fixture.Import("east", "web", instances);
        Assert.InRange(requests.Length, 2, 6);
        foreach (TxnRequest request in requests)
        {
            var encoded = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(request, encoded);
            Assert.InRange(encoded.WrittenCount, 1, 260 * 1024);
            Assert.NotNull(request.Ops[^1].Check);
        }

        Assert.Empty(_fixture.Import("east", "web", instances));
        ulong before = _fixture.Index;
        instances[500] = Instance("n500", "web", "web-500", CheckStatus.Critical);
        Assert.Equal("n500", Assert.Single(Assert.Single(_fixture.Import("east", "web", instances)).Ops).Check!.Check.Node);
        Assert.Equal(_fixture.Index, Assert.Single(East.ReadHealthChanges("web", before)!).Index);
        Assert.Empty(_fixture.State.ReadHealthChanges("web", 0)!);
        Assert.Empty(_fixture.State.ImportedFrom("west").ReadHealthChanges("web", 0)!);
    }

    [Fact]
    public void Invalid_resource_is_rejected_alone()
    {
        CheckServiceNode valid = Instance("n1", "web", "web-1"), other = Instance("n2", "web", "web-2");
        (CheckServiceNode Instance, string Error)[] cases =
        [
            (other with { Node = new() }, "the node name is missing"),
            (Instance("n\02", "web", "web-2"), "contains a zero byte"),
            (Instance("n2", "web", ""), "the service ID is missing"),
            (Instance("n2", "db", "web-2"), "belongs to the service \"db\""),
            (Instance("N1", "web", "WEB-1"), "used twice"),
            (other with { Checks = [new()] }, "the check ID is missing"),
            (other with { Checks = valid.Checks }, "belongs to the instance \"web-1\""),
            (other with { Service = other.Service with { Kind = ServiceKinds.ConnectProxy } }, "the destination service name is missing"),
            (other with { Node = other.Node with { Id = "x" } }, "wrong UUID"),
            (other with { Service = other.Service with { Meta = SortedMap<string>.Create([new("a b", "")]) } }, "Invalid Service Meta"),
        ];
        _fixture.Import("east", batch =>
        {
            Assert.Null(batch.ReplaceService("db", [Instance("n3", "db", "db")]));
            Assert.All(cases, each => Assert.Contains(each.Error, batch.ReplaceService("web", [valid, each.Instance]), StringComparison.Ordinal));
            Assert.Null(batch.ReplaceService("db", [Instance("n4", "db", "db")]));
        });
        Assert.Equal(["n4/db db:80 passing"], East.DescribeInstances());
        Assert.Single(East.Nodes(null).Value);
    }

    [Fact]
    public void Renamed_node_keeps_its_instances()
    {
        foreach (string name in (string[])["n1", "N1", "n2"])
        {
            _fixture.Import("east", batch => Assert.All(["db", "web"], service => Assert.Null(batch.ReplaceService(
                service, [Instance(name, service, service) with { Node = new() { Id = NodeId, Name = name } }]))));
            Assert.Equal([$"{name}/db db:80 passing", $"{name}/web web:80 passing"], East.DescribeInstances());
        }
    }

    [Fact]
    public void Failed_commands_and_ended_peerings_import_nothing()
    {
        _fixture.Import("east", "web", Instance("n1", "web", "web"));
        byte[] before = _fixture.Snapshot();
        Assert.NotNull(_fixture.Apply(SetNode("east"), SetNode("west"), SetNode(""), SetNode("unknown")).Errors);
        NodeService imported = StateFixture.Service("db") with { PeerName = "east" };
        Assert.IsType<ApplyError>(_fixture.Apply(new RegisterRequest { Node = "n2", Service = imported }));
        Assert.IsType<ApplyError>(_fixture.Apply(new RegisterRequest { Node = "n2", PeerName = "west", Service = imported }));
        Assert.IsType<ApplyError>(_fixture.Apply(new RegisterRequest { Node = "n2", PeerName = "east", Check = new() }));
        Assert.Equal(before, _fixture.Snapshot());

        _fixture.Write(new PeeringTerminateRequest(Acceptor("east").Id));
        Assert.Contains("has ended", Assert.Single(_fixture.Apply(SetNode("east")).Errors!).What, StringComparison.Ordinal);
        Assert.Single(_fixture.Import("east", static batch => batch.RemoveAll()));
        Assert.Empty(East.Nodes(null).Value);

        static TxnOp SetNode(string peer) => new() { Node = new("set", new() { Name = "n2", PeerName = peer }) };
    }

    [Fact]
    public void Imported_proxies_get_virtual_ips_of_their_own_until_the_peering_is_removed()
    {
        CheckServiceNode proxy = Instance("g1", "web-sidecar-proxy", "p");
        proxy = proxy with
        {
            Service = proxy.Service with
            {
                Kind = ServiceKinds.ConnectProxy,
                Proxy = new() { DestinationServiceName = "web" },
                Connect = ServiceConnect.None with { PeerMeta = new() { Protocol = "tcp" } },
                TaggedAddresses = SortedMap<ServiceAddress>.Create([new(VirtualIpTags.Own, new("240.0.0.1", 1))]),
            },
        };
        _fixture.Import("east", "web-sidecar-proxy", proxy);
        Assert.Null(East.NodeService("g1", "p")!.TaggedAddresses);
        _fixture.Register("g1", service: proxy.Service);
        Assert.Null(_fixture.State.NodeService("g1", "p")!.Connect.PeerMeta);
        _fixture.Write(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.VirtualIps, "true") });
        _fixture.Import("west", "web-sidecar-proxy", proxy);
        Assert.Equal(("240.0.0.1", "240.0.0.2", "240.0.0.3"), (GetAddress(""), GetAddress("east"), GetAddress("west")));
        Assert.Equal("240.0.0.2", Assert.Single(East.NodeService("g1", "p")!.TaggedAddresses!).Value.Address);
        Assert.Empty(_fixture.Import("east", "web-sidecar-proxy", proxy));
        ServiceConnect http = ServiceConnect.None with { PeerMeta = new() { Protocol = "http" } };
        Assert.Single(_fixture.Import("east", "web-sidecar-proxy", proxy with { Service = proxy.Service with { Connect = http } }));

        Assert.Empty(_fixture.Import("west", static batch => batch.RetainServices(["web"])));
        _fixture.Import("west", static batch => batch.RetainServices([]));
        _fixture.Write(new PeeringWriteRequest(Acceptor("east").MarkDeleted(Now)));
        _fixture.Write(new PeeringDeleteRequest("east"));
        Assert.Equal(("240.0.0.1", null, null), (GetAddress(""), GetAddress("east"), GetAddress("west")));
        Assert.Equal((_fixture.Index, 0), (East.CheckServiceNodes("web-sidecar-proxy", null).Index, East.Counts().Nodes));

        string? GetAddress(string peer) => _fixture.State.GetVirtualIps("web", null, peer).Value?.Automatic;
    }

    [Fact]
    public void Local_config_entry_retains_the_virtual_ip_of_a_former_import()
    {
        _fixture.Write(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.VirtualIps, "true") });
        var entry = new ServiceConfigEntry { Name = "web" };
        _fixture.Write(new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry });
        ImportNative("east", "web");
        ImportNative("east", "db");
        ImportNative("west", "web");
        _fixture.Import("east", static batch => batch.RetainServices([]));
        Assert.Equal(("240.0.0.2", null), (GetAddress("east", "web"), GetAddress("east", "db")));

        _fixture.Write(new ConfigEntryRequest { Op = ConfigEntryRequest.Delete, Entry = entry });
        Assert.Equal((null, null, "240.0.0.4"), (GetAddress("", "web"), GetAddress("east", "web"), GetAddress("west", "web")));

        void ImportNative(string peer, string service)
        {
            CheckServiceNode instance = Instance("n1", service, service);
            ServiceConnect native = ServiceConnect.None with { Native = true };
            _fixture.Import(peer, service, instance with { Service = instance.Service with { Connect = native } });
        }

        string? GetAddress(string peer, string service) => _fixture.State.GetVirtualIps(service, null, peer).Value?.Automatic;
    }

    [Fact]
    public void Peer_name_shares_its_field_without_loss()
    {
        var locality = new Locality("r", "z");
        Node node = new Node { PeerName = "east" } with { Locality = locality };
        Assert.Equal(("east", locality), (node.PeerName, node.Locality));
        Assert.Equal(new Node { Locality = locality }, node with { PeerName = "" });
        Assert.Equal(new Node { PeerName = "east" }, node with { Locality = null });
    }

    /// <summary>The model is the last resource of each service. Restores and other catalogs must make no difference.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Catalog_equals_the_last_resources(int seed)
    {
        var random = new Random(seed);
        string[] peers = ["east", "west"], services = ["api", "db", "web"];
        Dictionary<string, Dictionary<string, CheckServiceNode[]>> model = new() { ["east"] = [], ["west"] = [] };
        for (int step = 0; step < 100; step++)
        {
            string peer = peers[random.Next(peers.Length)];
            ulong earlier = _fixture.State.ImportedFrom(peer).DumpIndex;
            TxnRequest[] requests = _fixture.Import(peer, batch =>
            {
                for (int left = random.Next(1, 4); left > 0; left--) Change(batch, model[peer]);
            });
            if (random.Next(10) == 0) _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
            Assert.Equal(requests.Length == 0 ? earlier : _fixture.Index, _fixture.State.ImportedFrom(peer).DumpIndex);
            Assert.Equal(new StateCounts(0, 0, 0, 0), _fixture.State.Counts());
            foreach (string each in peers)
            {
                CheckServiceNode[] expected = [.. model[each].Values.SelectMany(static instances => instances)];
                ClusterState catalog = _fixture.State.ImportedFrom(each);
                Assert.Equal(expected.Select(Describe).Order(StringComparer.Ordinal), catalog.DescribeInstances());
                Assert.Equal(expected.DistinctBy(static instance => instance.Node.Name).Count(), catalog.Counts().Nodes);
            }

            Assert.Empty(_fixture.Import(peer, batch => Assert.All(model[peer], pair => Assert.Null(batch.ReplaceService(pair.Key, pair.Value)))));
        }

        void Change(ImportBatch batch, Dictionary<string, CheckServiceNode[]> resources)
        {
            string service = services[random.Next(services.Length)];
            if (random.Next(6) == 0)
            {
                resources.Remove(service);
                batch.RetainServices(resources.Keys);
                return;
            }

            resources[service] = [.. Enumerable.Range(0, 4).Where(_ => random.Next(3) > 0).Select(i => CreateInstance(service, i))];
            Assert.Null(batch.ReplaceService(service, resources[service]));
        }

        CheckServiceNode CreateInstance(string service, int number)
        {
            string status = random.Next(2) == 0 ? CheckStatus.Passing : CheckStatus.Critical;
            CheckServiceNode instance = Instance($"n{random.Next(4)}", service, $"{service}-{number}", status);
            return instance with
            {
                Service = instance.Service with { Port = random.Next(2), Tags = random.Next(2) == 0 ? null : ["a"] },
                Checks = random.Next(4) == 0 ? [] : instance.Checks,
            };
        }
    }
}

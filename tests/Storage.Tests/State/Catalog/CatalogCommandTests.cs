using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

public sealed class CatalogCommandTests : IDisposable
{
    private const string Id1 = "aaaaaaaa-0000-0000-0000-000000000001";
    private const string Id2 = "aaaaaaaa-0000-0000-0000-000000000002";

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Repeated_registration_changes_nothing()
    {
        RegisterRequest request = Full();
        Assert.Null(_fixture.Apply(request));
        byte[] before = _fixture.Snapshot();
        Assert.Null(_fixture.Apply(request));
        Assert.Equal(before, _fixture.Snapshot());
    }

    [Fact]
    public void Null_and_empty_metadata_differ()
    {
        _fixture.Apply(new RegisterRequest { Node = "n1", NodeMeta = null });
        _fixture.Apply(new RegisterRequest { Node = "n1", NodeMeta = SortedMap<string>.Empty });
        Assert.Equal((1ul, 2ul), (_fixture.State.FindNode("n1")!.CreateIndex, _fixture.State.FindNode("n1")!.ModifyIndex));
    }

    [Fact]
    public void Null_and_empty_tags_differ()
    {
        _fixture.Register("n1", service: StateFixture.Service("web") with { Tags = null });
        _fixture.Register("n1", service: StateFixture.Service("web") with { Tags = [] });
        Assert.Equal(2ul, _fixture.State.NodeService("n1", "web")!.ModifyIndex);
    }

    [Fact]
    public void Skip_node_update_leaves_an_existing_node_alone()
    {
        _fixture.Register("n1");
        _fixture.Apply(new RegisterRequest { Node = "n1", Address = "other", SkipNodeUpdate = true });
        Assert.Equal("10.0.0.1", _fixture.State.FindNode("n1")!.Address);
        _fixture.Apply(new RegisterRequest { Node = "n2", Address = "other", SkipNodeUpdate = true });
        Assert.Equal("other", _fixture.State.FindNode("n2")!.Address);
    }

    [Fact]
    public void Node_change_bumps_the_indexes_of_its_services()
    {
        _fixture.Register("n1", service: StateFixture.Service("web-1", "web") with { Kind = "mesh-gateway" });
        _fixture.Register("n2", service: StateFixture.Service("db"));
        _fixture.Apply(new RegisterRequest { Node = "N1", Address = "10.0.0.9" });
        Assert.Equal([3, 3, 3], _fixture.Rows("nodes", "service.web", "service_kind.mesh-gateway"));
        Assert.Equal([2, 2, 2], _fixture.Rows("services", "service.db", "service_kind.typical"));
        Assert.Equal("N1", _fixture.State.FindNode("n1")!.Name);
        Assert.Single(_fixture.State.NodeServices("n1", null).Value!.Value.Services);
    }

    [Theory]
    [InlineData("x", "uuid string is wrong length")]
    [InlineData("aaaaaaaa-0000-0000-0000-00000000000g", "encoding/hex: invalid byte: U+0067 'g'")]
    [InlineData("aaaaaaaa00000-0000-0000-0000000000011", "uuid string is wrong length")]
    public void Malformed_node_id_is_rejected(string id, string reason) => Assert.Equal(
        new ApplyError($"failed inserting node: node lookup failed: node lookup by ID failed, wrong UUID: {reason} for '{id}'"),
        _fixture.Register("n1", id));

    [Fact]
    public void Node_matched_by_id_is_renamed_and_loses_its_services()
    {
        _fixture.Register("old", Id1, StateFixture.Service("web"));
        Assert.Null(_fixture.Register("new", Id1));
        Assert.Null(_fixture.State.FindNode("old"));
        Assert.Equal((1ul, 2ul), (_fixture.State.FindNode("new")!.CreateIndex, _fixture.State.FindNode("new")!.ModifyIndex));
        Assert.Empty(_fixture.State.ServiceNodes("web", null).Value);
        Assert.Equal("new", _fixture.State.FindNode("aaaaaaaa")!.Name);
    }

    [Fact]
    public void Name_of_a_healthy_node_is_reserved()
    {
        _fixture.Register("n1", Id1, checks: StateFixture.Check("n1", "serfHealth"));
        Assert.Equal(
            new ApplyError($"failed inserting node: Error while renaming Node ID: \"{Id2}\": "
                + $"Node name N1 is reserved by node {Id1} with name n1 (10.0.0.1)"),
            _fixture.Register("N1", Id2));
        _fixture.Register("n2", Id2);
        Assert.Equal(
            new ApplyError($"failed inserting node: Error while renaming Node ID: \"{Id2}\" (10.0.0.1): "
                + $"Node name n1 is reserved by node {Id1} with name n1 (10.0.0.1)"),
            _fixture.Register("n1", Id2));
    }

    [Fact]
    public void Name_of_a_failed_node_is_taken_over_with_its_services()
    {
        _fixture.Register("n1", Id1, StateFixture.Service("web"), StateFixture.Check("n1", "serfHealth", CheckStatus.Critical));
        Assert.Null(_fixture.Register("n1", Id2));
        Assert.Equal((Id2, 1ul), (_fixture.State.FindNode("n1")!.Id, _fixture.State.FindNode("n1")!.CreateIndex));
        Assert.Single(_fixture.State.ServiceNodes("web", null).Value);
        Assert.Null(_fixture.State.FindNode(Id1));
    }

    [Fact]
    public void Request_without_id_overwrites_a_node_that_has_one()
    {
        _fixture.Register("n1", Id1, checks: StateFixture.Check("n1", "serfHealth"));
        Assert.Null(_fixture.Register("n1"));
        Assert.Equal("", _fixture.State.FindNode("n1")!.Id);
        Assert.Null(_fixture.State.FindNode(Id1));
    }

    [Fact]
    public void Node_without_id_conflicts_only_in_a_rename()
    {
        _fixture.Register("n1", checks: StateFixture.Check("n1", "serfHealth"));
        Assert.Null(_fixture.Register("n1", Id1));
        _fixture.Register("n2", checks: StateFixture.Check("n2", "serfHealth"));
        Assert.IsType<ApplyError>(_fixture.Register("n2", Id1));
    }

    [Fact]
    public void Missing_weights_default_to_1_and_do_not_count_as_a_change()
    {
        NodeService service = StateFixture.Service("web") with { Weights = null };
        _fixture.Register("n1", service: service);
        Assert.Equal(ServiceWeights.Default, _fixture.State.NodeService("n1", "web")!.Weights);
        _fixture.Register("n1", service: service);
        _fixture.Register("n1", service: service with { SocketPath = "/s" });
        Assert.Equal(
            (1ul, ""), (_fixture.State.NodeService("n1", "web")!.ModifyIndex, _fixture.State.NodeService("n1", "web")!.SocketPath));
        Assert.Equal(1ul, _fixture.State.IndexOf("services"));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, -1)]
    [InlineData(65536, 1)]
    public void Invalid_weights_are_replaced(int passing, int warning)
    {
        _fixture.Register("n1", service: StateFixture.Service("web") with { Weights = new ServiceWeights(passing, warning) });
        Assert.Equal(ServiceWeights.Default, _fixture.State.NodeService("n1", "web")!.Weights);
    }

    [Fact]
    public void Invalid_service_metadata_rolls_back_the_node()
    {
        NodeService service = StateFixture.Service("web") with { Meta = SortedMap<string>.Create([new("consul-x", "1")]) };
        Assert.Equal(
            new ApplyError("failed inserting service: Invalid Service Meta for node n1 and serviceID web: "
                + "Couldn't load metadata pair ('consul-x', '1'): Key prefix 'consul-' is reserved for internal use"),
            _fixture.Register("n1", service: service));
        Assert.Null(_fixture.State.FindNode("n1"));
        Assert.Equal(0, _fixture.State.Tables.Index.Count);
    }

    [Fact]
    public void Check_must_name_its_node_exactly()
    {
        Assert.Equal(
            new ApplyError("check node \"N1\" does not match node \"n1\""),
            _fixture.Register("n1", checks: StateFixture.Check("N1", "c")));
        Assert.Equal(
            new ApplyError("failed inserting check: failed health check lookup: index error: object is missing a value for this index on node \"n3\""),
            _fixture.Register("n3", checks: StateFixture.Check("n3", "")));
        Assert.Null(_fixture.State.FindNode("n3"));
        Assert.Equal(
            new ApplyError("failed inserting check: Missing service registration on node \"n1\""),
            _fixture.Register("n1", checks: StateFixture.Check("n1", "c", serviceId: "none")));
        Assert.Null(_fixture.State.FindNode("n1"));
    }

    [Fact]
    public void Check_copies_name_and_tags_of_its_service_and_starts_critical()
    {
        _fixture.Register("n1", service: StateFixture.Service("web-1", "web", "v1"), checks: StateFixture.Check("n1", "c", "", "web-1"));
        HealthCheck check = _fixture.State.NodeCheck("N1", "C")!;
        Assert.Equal((CheckStatus.Critical, "web"), (check.Status, check.ServiceName));
        Assert.Equal(["v1"], check.ServiceTags!);
        Assert.Same(check, Assert.Single(_fixture.State.ServiceChecks("web", null).Value));
    }

    [Fact]
    public void Check_type_alone_is_no_change()
    {
        HealthCheck check = StateFixture.Check("n1", "c");
        _fixture.Register("n1", checks: check);
        _fixture.Register("n1", checks: check with { Type = "http", Interval = "1s", Timeout = "1s", ExposedPort = 1 });
        Assert.Equal((1ul, ""), (_fixture.State.IndexOf("checks"), _fixture.State.NodeCheck("n1", "c")!.Type));
        _fixture.Register("n1", checks: check with { Output = "x" });
        Assert.Equal((1ul, 3ul), (_fixture.State.NodeCheck("n1", "c")!.CreateIndex, _fixture.State.IndexOf("checks")));
    }

    [Fact]
    public void Check_change_bumps_the_affected_indexes()
    {
        _fixture.Register("n1", service: StateFixture.Service("web"));
        _fixture.Register("n1", service: StateFixture.Service("db"));
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c", serviceId: "web"));
        Assert.Equal([3, 2], _fixture.Rows("service.web", "service.db"));
        _fixture.Register("n1", checks: StateFixture.Check("n1", "node"));
        Assert.Equal([4, 4, 2], _fixture.Rows("service.web", "service.db", "services"));
        _fixture.Apply(new DeregisterRequest { Node = "n1", CheckId = "node" });
        Assert.Equal([5, 5, 5, 5], _fixture.Rows("service.web", "service.db", "services", "checks"));
    }

    [Fact]
    public void Deregistering_the_last_instance_removes_the_service_index()
    {
        _fixture.Register("n1", service: StateFixture.Service("web"));
        _fixture.Register("n2", service: StateFixture.Service("web"));
        _fixture.Apply(new DeregisterRequest { Node = "n1", ServiceId = "WEB" });
        Assert.Equal([3, 0, 3], _fixture.Rows("service.web", "service_last_extinction", "checks"));
        _fixture.Apply(new DeregisterRequest { Node = "n2", ServiceId = "web" });
        Assert.Equal([0, 4], _fixture.Rows("service.web", "service_last_extinction"));
        Assert.Equal(4ul, _fixture.State.CheckServiceNodes("web", null).Index);
        Assert.Equal(4ul, _fixture.State.CheckServiceNodes("never", null).Index);
    }

    [Fact]
    public void Missing_objects_are_deregistered_silently()
    {
        _fixture.Register("n1");
        byte[] before = _fixture.Snapshot();
        Assert.Null(_fixture.Apply(new DeregisterRequest { Node = "n1", ServiceId = "x" }));
        Assert.Null(_fixture.Apply(new DeregisterRequest { Node = "n1", CheckId = "x" }));
        Assert.Null(_fixture.Apply(new DeregisterRequest { Node = "x" }));
        Assert.Equal(before, _fixture.Snapshot());
    }

    [Fact]
    public void Node_deletion_cascades_to_services_checks_and_sessions()
    {
        _fixture.Apply(Full());
        _fixture.CreateSession("n1", checks: "node");
        _fixture.Kv(KvsOp.Lock, "k", "1", session: StateFixture.SessionId);
        _fixture.Apply(new DeregisterRequest { Node = "n1" });
        StateTables tables = _fixture.State.Tables;
        Assert.Equal(0, tables.Nodes.Count + tables.NodesById.Count + tables.Services.Count + tables.ServicesByName.Count);
        Assert.Equal(0, tables.Checks.Count + tables.ChecksByInstance.Count + tables.ChecksByService.Count);
        Assert.Equal(0, tables.Sessions.Count + tables.SessionsByNode.Count + tables.SessionsByCheck.Count + tables.KvBySession.Count);
        Assert.Equal(("", 4ul), (_fixture.Get("k")!.Session, _fixture.Get("k")!.ModifyIndex));
        Assert.Equal([4, 4, 4, 4], _fixture.Rows("nodes", "services", "checks", "sessions"));
    }

    private static RegisterRequest Full() => new()
    {
        Node = "n1",
        Id = Id1,
        Address = "10.0.0.1",
        Datacenter = "dc1",
        TaggedAddresses = SortedMap<string>.Create([new("wan", "1.2.3.4")]),
        NodeMeta = SortedMap<string>.Create([new("rack", "r1")]),
        Service = StateFixture.Service("web-1", "web", "v1") with
        {
            Proxy = new ServiceProxy { Config = new FreeMap([new("k", 1.5)]), Upstreams = [new ProxyUpstream { DestinationName = "db" }] },
        },
        Checks =
        [
            StateFixture.Check("n1", "node"),
            StateFixture.Check("n1", "web-c", serviceId: "web-1") with
            {
                ServiceName = "web",
                ServiceTags = ["v1"],
                Definition = new HealthCheckDefinition
                {
                    Header = SortedMap<IReadOnlyList<string>?>.Create([new("X", ["y"])]),
                    ScriptArgs = ["a"],
                },
            },
        ],
    };
}

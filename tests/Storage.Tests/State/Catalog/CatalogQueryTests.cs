using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

public sealed class CatalogQueryTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Instances_are_sorted_by_node_then_id_with_node_checks_first()
    {
        _fixture.Register("b", service: StateFixture.Service("web-2", "web"), checks: StateFixture.Check("b", "zz"));
        _fixture.Register("A", service: StateFixture.Service("web-9", "web"));
        _fixture.Register("b", service: StateFixture.Service("Web-1", "web"), checks: StateFixture.Check("b", "aa", serviceId: "Web-1"));
        IReadOnlyList<CheckServiceNode> health = _fixture.State.CheckServiceNodes("WEB", null).Value;
        Assert.Equal(["A/web-9", "b/Web-1", "b/web-2"], health.Select(static i => i.Node.Name + "/" + i.Service.Id));
        Assert.Equal(["zz", "aa"], health[1].Checks.Select(static c => c.CheckId));
        Assert.Equal(["zz"], health[2].Checks.Select(static c => c.CheckId));
        Assert.Equal(health.Select(static i => i.Service), _fixture.State.ServiceNodes("web", null).Value.Select(static i => i.Service));
        Assert.Equal(["A", "b"], _fixture.State.Nodes(null).Value.Select(static n => n.Name));
    }

    [Fact]
    public void Results_are_cached_until_the_service_changes()
    {
        _fixture.Register("n1", service: StateFixture.Service("web"));
        IReadOnlyList<CheckServiceNode> first = _fixture.State.CheckServiceNodes("web", null).Value;
        IReadOnlyList<ServiceTags> list = _fixture.State.Services(null).Value;
        _fixture.Kv(KvsOp.Set, "a", "1");
        Assert.Same(first, _fixture.State.CheckServiceNodes("web", null).Value);
        Assert.Same(list, _fixture.State.Services(null).Value);
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c"));
        Assert.Single(_fixture.State.CheckServiceNodes("web", null).Value[0].Checks);
    }

    [Fact]
    public void Cached_results_reflect_changes_that_do_not_bump_the_service_index()
    {
        _fixture.Register("n1", service: StateFixture.Service("i", "old"));
        _fixture.Register("n1", service: StateFixture.Service("j", "other"), checks: StateFixture.Check("n1", "c", serviceId: "i"));
        Assert.Single(_fixture.State.CheckServiceNodes("old", null).Value[0].Checks);
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c", serviceId: "j"));
        Assert.Empty(_fixture.State.CheckServiceNodes("old", null).Value[0].Checks);
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c"));
        Assert.Single(_fixture.State.CheckServiceNodes("old", null).Value[0].Checks);
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c", serviceId: "j"));
        Assert.Empty(_fixture.State.CheckServiceNodes("old", null).Value[0].Checks);
        ulong index = _fixture.State.IndexOf("service.old");
        _fixture.Register("n1", service: StateFixture.Service("i", "new"));
        Assert.Empty(_fixture.State.ServiceNodes("old", null).Value);
        Assert.Empty(_fixture.State.CheckServiceNodes("old", null).Value);
        Assert.Equal(index, _fixture.State.IndexOf("service.old"));
    }

    [Fact]
    public void Services_list_distinct_tags_by_name()
    {
        _fixture.Register("n1", service: StateFixture.Service("web-1", "web", "a", "b"));
        _fixture.Apply(new RegisterRequest
        {
            Node = "n2",
            NodeMeta = SortedMap<string>.Create([new("k", "v")]),
            Service = StateFixture.Service("web-2", "web", "b", "c"),
        });
        _fixture.Register("n1", service: StateFixture.Service("db"));
        IReadOnlyList<ServiceTags> all = _fixture.State.Services(null).Value;
        Assert.Equal(["db", "web"], all.Select(static s => s.Service));
        Assert.Equal(["a", "b", "c"], all[1].Tags);
        ServiceDirectory some = _fixture.State.MatchingServices(static (node, _) => (node.Name == "n2", false), null, null).Value;
        Assert.Equal(["b", "c"], Assert.Single(some.Services).Tags);
    }

    [Theory]
    [InlineData("N1", "n1")]
    [InlineData("aaaaaaaa-0000-0000-0000-000000000001", "n1")]
    [InlineData("AA", "n1")]
    [InlineData("aaaaa", "n1")]
    [InlineData("aaaaaaaa-0", null)]
    [InlineData("a", null)]
    [InlineData("bb", null)]
    [InlineData("bbbbbbbb-0000-0000-0000-000000000002", "n3")]
    [InlineData("zz", null)]
    [InlineData("", null)]
    public void Node_is_found_by_name_or_by_a_unique_id_prefix(string requested, string? found)
    {
        _fixture.Register("n1", "aaaaaaaa-0000-0000-0000-000000000001");
        _fixture.Register("n2", "bbbbbbbb-0000-0000-0000-000000000001");
        _fixture.Register("n3", "bbbbbbbb-0000-0000-0000-000000000002");
        Assert.Equal(found, _fixture.State.FindNode(requested)?.Name);
        Assert.Equal(found, _fixture.State.NodeServices(requested, null).Value?.Node.Name);
        Assert.Equal(3ul, _fixture.State.NodeServices(requested, null).Index);
    }

    [Fact]
    public void Service_that_never_existed_reports_the_table_indexes()
    {
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c"));
        _fixture.Register("n2");
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c", CheckStatus.Warning));
        Assert.Equal(2ul, _fixture.State.ServiceNodes("none", null).Index);
        Assert.Equal(3ul, _fixture.State.CheckServiceNodes("none", null).Index);
        Assert.Equal(3ul, _fixture.State.NodeDump(null).Index);
        Assert.Equal("c", Assert.Single(_fixture.State.NodeInfo("N1", null).Value!.Checks).CheckId);
    }

    [Fact]
    public void Checks_are_listed_by_state_and_by_node_metadata()
    {
        _fixture.Apply(new RegisterRequest
        {
            Node = "n1",
            NodeMeta = SortedMap<string>.Create([new("k", "v")]),
            Service = StateFixture.Service("web"),
            Checks = [StateFixture.Check("n1", "c1", serviceId: "web"), StateFixture.Check("n1", "c2", CheckStatus.Warning)],
        });
        _fixture.Register("n2", service: StateFixture.Service("web"), checks: StateFixture.Check("n2", "c3", serviceId: "web"));
        Assert.Equal(["c1", "c2", "c3"], _fixture.State.ChecksInState(CheckStatus.Any, null).Value.Select(static c => c.CheckId));
        Assert.Empty(_fixture.State.ChecksInState("ANY", null).Value);
        Assert.Equal(["c2"], _fixture.State.ChecksInState("WARNING", null).Value.Select(static c => c.CheckId));
        Assert.Equal(["c2"], _fixture.State.ChecksInState(CheckStatus.Warning, null).Value.Select(static c => c.CheckId));
        Assert.Equal(["c1", "c3"], _fixture.State.ServiceChecks("web", null).Value.Select(static c => c.CheckId));
        Assert.Equal(["c1", "c3"], _fixture.State.ServiceChecksWithNodes("web", null).Value.Select(static c => c.CheckId));
        Assert.Equal(["c1", "c2"], _fixture.State.NodeChecks("n1", null).Value.Select(static c => c.CheckId));
    }
}

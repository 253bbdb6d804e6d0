using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;
using CsCheck;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Compares the indexed and the incrementally updated catalog lists with full scans of the saved tables.</summary>
public sealed class CatalogListTests
{
    private static readonly string[] Nodes = ["a", "A-1", "b", "É"];
    private static readonly string[] Ids = ["w", "W", "w-1", "x"];
    private static readonly string[] Names = ["web", "web", "Web", "consul"];
    private static readonly string[][] Tags = [[], ["a"], ["a"], ["b", "a", "b"], ["A", "c"]];
    private static readonly string[] Statuses = ["passing", "passing", "warning", "critical", "Passing", "CRITICAL", "other", ""];

    private static readonly string[] Kinds =
        ["", "", "", "", ServiceKinds.ConnectProxy, ServiceKinds.MeshGateway, "Mesh-Gateway", ServiceKinds.IngressGateway, "api-gateway"];

    /// <summary>The seeds of the steps of one history.</summary>
    private static readonly Gen<int[]> History = Gen.Int.Array[0, 80];

    [Fact]
    public void Lists_match_a_full_scan() => CheckHistories(rounds: 15);

    [Fact]
    [Trait("Suite", "Long")]
    public void Lists_match_a_full_scan_in_many_histories() => CheckHistories(rounds: 500);

    [Fact]
    public void Lists_are_shared_until_their_content_changes()
    {
        using var fixture = new StateFixture();
        NodeService web = StateFixture.Service("web", "web", "v1");
        fixture.Register("a", service: web, checks: StateFixture.Check("a", "c", CheckStatus.Critical));
        IReadOnlyList<ServiceTags> services = fixture.State.Services(null).Value;
        IReadOnlyList<HealthCheck> critical = fixture.State.ChecksInState(CheckStatus.Critical, null).Value;
        NodeInfo node = fixture.State.NodeDump(null).Value[0];

        fixture.Register("0", service: web, checks: StateFixture.Check("0", "c"));

        Assert.Equal(fixture.Index, fixture.State.Services(null).Index);
        Assert.Same(services, fixture.State.Services(null).Value);
        Assert.Same(critical, fixture.State.ChecksInState(CheckStatus.Critical, null).Value);
        Assert.Same(node, fixture.State.NodeDump(null).Value[1]);
    }

    [Fact]
    public void Filter_runs_only_for_the_instances_that_a_change_concerns()
    {
        using var fixture = new StateFixture();
        for (int i = 100; i < 400; i++) fixture.Register($"n{i}", service: StateFixture.Service("web", "web", "v1"));
        ServiceDirectory? directory = null;
        Assert.Equal(300, CountCalls());
        fixture.Register("n100", service: StateFixture.Service("web", "web", "v1") with { Port = 81 });
        Assert.InRange(CountCalls(), 1, 2);
        fixture.Apply(new RegisterRequest { Node = "n100", Address = "10.0.0.2" });
        Assert.InRange(CountCalls(), 1, 2);
        fixture.Register("n400", service: StateFixture.Service("web", "web", "v1"));
        fixture.Apply(new DeregisterRequest { Node = "n200" });
        fixture.Register("n300", service: StateFixture.Service("db"));
        Assert.Equal(2, CountCalls());

        int CountCalls()
        {
            int calls = 0;
            directory = fixture.State.MatchingServices((_, _) => (++calls > 0, false), directory, null).Value;
            return calls;
        }
    }

    [Fact]
    public void Names_may_contain_the_key_separator()
    {
        using var fixture = new StateFixture();
        fixture.Register("a\0b", service: StateFixture.Service("i\0j", "web\0x", "one"));
        Assert.Single(fixture.State.NodeDump(null).Value[0].Services);
        fixture.Register("a\0b", service: StateFixture.Service("k", "web", "two"));
        Assert.Equal(2, fixture.State.NodeDump(null).Value[0].Services.Count);
        ServiceDirectory found = fixture.State.MatchingServices(static (node, _) => (node.Name == "a\0b", false), null, null).Value;
        Assert.Equal(["web: two", "web\0x: one"], Describe(found.Services));
    }

    [Fact]
    public void Dump_that_is_no_longer_read_is_released()
    {
        using var fixture = new StateFixture();
        fixture.Register("a");
        StateTables tables = fixture.State.Tables;
        var lists = new CatalogLists();
        IReadOnlyList<NodeInfo> dump = lists.NodeDump.Get(tables);
        for (int i = 1; i < NodeListing<NodeInfo>.UnreadVersionsMax; i++) lists.Advance(StateTables.Empty, tables);
        lists.Advance(tables, tables);
        Assert.Same(dump, lists.NodeDump.Get(tables));
        lists.Advance(StateTables.Empty, tables);
        Assert.NotSame(dump, lists.NodeDump.Get(tables));
    }

    /// <summary>
    /// Runs random histories. The check skips some states, so that changes accumulate, and sometimes returns to an older state, as a slow
    /// reader does.
    /// </summary>
    private static void CheckHistories(int rounds) => History.Holds(static seeds =>
    {
        using var fixture = new StateFixture();
        Action<ClusterState> check = CreateFilterCheck() + CheckServices + CheckStatuses + CheckDumps;
        List<ClusterState> states = [];
        byte[] snapshot = fixture.Snapshot();
        foreach (Random random in seeds.Select(static seed => new Random(seed)))
        {
            int op = random.Next(40);
            if (op == 0) snapshot = fixture.Snapshot();
            else if (op == 1) fixture.Store.Restore(new MemoryStream(random.Next(3) == 0 ? snapshot : fixture.Snapshot()));
            else Change(fixture, random);
            states.Add(fixture.State);
            if (random.Next(12) == 0) check(states[random.Next(states.Count)]);
            if (random.Next(3) > 0) check(fixture.State);
        }
    }, rounds);

    private static void CheckServices(ClusterState state)
    {
        NodeService[] all = [.. Scan(state).Select(static instance => instance.Service)];
        Assert.Equal(Group(all), Describe(state.Services(null).Value));
        ServiceUsage usage = state.Usage(null).Value;
        Assert.Equal(all.Select(static one => one.Service).Distinct().Count(), usage.Services);
        Assert.Equal(all.Count(static one => one.Kind.Length == 0 && one.Service != "consul"), usage.BillableServiceInstances);
        foreach ((string kind, long count) in usage.ConnectServiceInstances!)
            Assert.Equal(all.Count(one => kind == ServiceKinds.ConnectNative ? one.Connect.Native : one.Kind == kind), count);
        foreach (bool isCaller in (bool[])[true, false])
        {
            Assert.Equal(
                all.Where(one => one.Kind.Length == 0 || (!isCaller && one.Kind == ServiceKinds.IngressGateway))
                    .Select(static one => one.Service).Except(["consul"]).Order(StringComparer.Ordinal),
                state.PossibleCalls("other", isCaller, defaultAllow: true, null).Value.Select(static call => call.Key));
        }
    }

    private static Action<ClusterState> CreateFilterCheck()
    {
        ServiceDirectory? directory = null;
        return state =>
        {
            directory = state.MatchingServices(Filter, directory, null).Value;
            ServiceInstance[] all = Scan(state);
            Assert.Equal(
                Group(all.Where(static one => Filter(one.Node, one.Service).IsListed).Select(static one => one.Service)),
                Describe(directory.Services));
            Assert.Equal(all.Any(static one => Filter(one.Node, one.Service).IsHidden), directory.HasHidden);
        };

        static (bool IsListed, bool IsHidden) Filter(Node node, NodeService service) =>
            (node.Address != "10.0.0.0" && service.Port != 0, node.Address == "10.0.0.1" && service.Port == 1);
    }

    private static void CheckStatuses(ClusterState state)
    {
        List<HealthCheck> all = ClusterState.ToList(state.Tables.Checks.All());
        AssertSameRows(all, state.ChecksInState(CheckStatus.Any, null).Value);
        foreach (string status in Statuses)
        {
            AssertSameRows(
                all.Where(check => check.Status.Equals(status, StringComparison.OrdinalIgnoreCase)),
                state.ChecksInState(status, null).Value);
        }

        AssertSameRows(all.Where(static check => check.Status is CheckStatus.Warning or CheckStatus.Critical), state.FailingChecks());
        Assert.Equal(CheckCounts.Create(all), state.CountChecks());
    }

    private static void CheckDumps(ClusterState state)
    {
        ServiceInstance[] all = Scan(state);
        AssertSameRows(
            state.Nodes(null).Value.SelectMany(node => (object[])
                [node, .. state.NodeServices(node.Name, null).Value!.Value.Services, .. state.NodeChecks(node.Name, null).Value]),
            state.NodeDump(null).Value.SelectMany(static info => (object[])[info.Node, .. info.Services, .. info.Checks]));
        foreach (string? kind in (string?[])[null, "", ServiceKinds.ConnectProxy, ServiceKinds.MeshGateway, "API-Gateway"])
        {
            AssertSameRows(
                all.Where(one => kind is null || one.Service.Kind.Equals(kind, StringComparison.OrdinalIgnoreCase))
                    .SelectMany(one => (object[])[one.Node, one.Service, .. GetChecks(one, ""), .. GetChecks(one, one.Service.Id)]),
                state.ServiceDump(kind, null).Value.SelectMany(static one => (object[])[one.Node, one.Service, .. one.Checks]));
        }

        IEnumerable<HealthCheck> GetChecks(ServiceInstance instance, string serviceId) => state.NodeChecks(instance.Node.Name, null).Value
            .Where(check => check.ServiceId.Equals(serviceId, StringComparison.OrdinalIgnoreCase));
    }

    private static void Change(StateFixture fixture, Random random)
    {
        string node = Pick(Nodes), id = Pick(Ids);
        NodeService service = StateFixture.Service(id, Pick(Names), Pick(Tags)) with { Kind = Pick(Kinds), Port = random.Next(3) };
        if (random.Next(6) == 0) service = service with { Connect = service.Connect with { Native = true } };
        HealthCheck check = StateFixture.Check(node, Pick(Ids), Pick(Statuses), Pick(["", id])) with { Output = Pick(["", "text"]) };
        var register = new RegisterRequest { Node = node, Address = $"10.0.0.{random.Next(3)}", SkipNodeUpdate = random.Next(3) > 0 };
        _ = random.Next(14) switch
        {
            < 4 => fixture.Apply(register with { Service = service }),
            < 7 => fixture.Apply(register with { Service = service, Check = check }),
            7 => fixture.Apply(register with { Check = check }),
            // Moves a node ID between names, which deletes the node with the earlier name.
            8 => fixture.Apply(register with { Id = "aaaaaaaa-0000-0000-0000-000000000001" }),
            9 => fixture.Apply(
                new TxnOp { Service = new TxnServiceOp("set", node, service) }, new TxnOp { Check = new TxnCheckOp("set", check) },
                // Rolls the transaction back if the instance is missing.
                new TxnOp { Service = new TxnServiceOp("get", Pick(Nodes), service) }),
            10 or 11 => fixture.Apply(new DeregisterRequest { Node = node, ServiceId = id }),
            12 => fixture.Apply(new DeregisterRequest { Node = node, CheckId = id }),
            _ => fixture.Apply(new DeregisterRequest { Node = node }),
        };

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
    }

    /// <summary>Returns all instances, ordered by node, then service ID.</summary>
    private static ServiceInstance[] Scan(ClusterState state) =>
    [
        .. from node in state.Nodes(null).Value
           from service in ClusterState.ToList(state.Tables.Services.WithPrefix(RowKey.GetScope(node.Name)))
           select new ServiceInstance(node, service),
    ];

    private static string[] Group(IEnumerable<NodeService> instances) => Describe(
        instances.GroupBy(static one => one.Service).OrderBy(static group => group.Key, StringComparer.Ordinal)
            .Select(static group => new ServiceTags(group.Key, [.. group.SelectMany(static one => one.Tags ?? []).Distinct()])));

    private static string[] Describe(IEnumerable<ServiceTags> services) =>
        [.. services.Select(static service => $"{service.Service}: {string.Join(' ', service.Tags)}")];

    private static void AssertSameRows(IEnumerable<object> expected, IEnumerable<object> actual) =>
        Assert.True(expected.SequenceEqual(actual, ReferenceEqualityComparer.Instance), "the list differs from a full scan");
}

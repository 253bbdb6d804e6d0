using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using CsCheck;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Compares the dump of all service instances with the per-service query results.</summary>
public sealed class CatalogDumpTests
{
    private static readonly string[] Nodes = ["a", "A-1", "b"];
    private static readonly string[] Ids = ["w", "W-1", "w1", "x"];
    private static readonly string[] Services = ["web", "db"];

    private static readonly Gen<(int Op, int Node, int Id, int Choice)> Step =
        Gen.Select(Gen.Int[0, 8], Gen.Int[0, Nodes.Length - 1], Gen.Int[0, Ids.Length - 1], Gen.Int[0, 1]);

    [Fact]
    public void Dump_matches_service_queries_and_reuses_unchanged_entries() => Step.Array[0, 60].Holds(static steps =>
    {
        using var fixture = new StateFixture();
        IReadOnlyList<CheckServiceNode> before = [];
        foreach ((int op, int node, int id, int choice) in steps)
        {
            Apply(fixture, op, Nodes[node], Ids[id], choice);
            IReadOnlyList<CheckServiceNode> all = Dump(fixture.State);
            IEnumerable<CheckServiceNode> expected = Services.SelectMany(name => fixture.State.CheckServiceNodes(name, null).Value)
                .OrderBy(static one => $"{one.Node.Name}\0{one.Service.Id}".ToLowerInvariant(), StringComparer.Ordinal);
            Assert.Equal(expected, all, HaveSameParts);
            Assert.All(all, one => Assert.Same(before.FirstOrDefault(old => HaveSameParts(old, one)) ?? one, one));
            fixture.Kv(KvsOp.Set, "key", $"{fixture.Index}");
            Assert.Same(all, Dump(fixture.State));
            before = all;
        }
    }, rounds: 200);

    [Fact]
    public void An_older_state_version_returns_its_own_dump()
    {
        using var fixture = new StateFixture();
        fixture.Register("a", service: StateFixture.Service("web"));
        ClusterState older = fixture.State;
        fixture.Register("a", service: StateFixture.Service("db"));
        Assert.Equal([2, 1, 2], [Dump(fixture.State).Count, Dump(older).Count, Dump(fixture.State).Count]);
    }

    private static IReadOnlyList<CheckServiceNode> Dump(ClusterState state) => state.ServiceDump(kind: null, null).Value;

    private static bool HaveSameParts(CheckServiceNode left, CheckServiceNode right) => ReferenceEquals(left.Node, right.Node)
        && ReferenceEquals(left.Service, right.Service) && left.Checks.SequenceEqual(right.Checks, ReferenceEqualityComparer.Instance);

    private static void Apply(StateFixture fixture, int op, string node, string id, int choice)
    {
        string status = choice == 0 ? CheckStatus.Passing : CheckStatus.Critical;
        _ = op switch
        {
            < 3 => fixture.Register(node, service: StateFixture.Service(id, Services[choice])),
            3 => fixture.Register(node, checks: StateFixture.Check(node, id, status)),
            4 or 5 => fixture.Register(node, checks: StateFixture.Check(node, $"{id}:{op}", status, serviceId: id)),
            6 => fixture.Apply(new DeregisterRequest { Node = node, ServiceId = id }),
            7 => fixture.Apply(new DeregisterRequest { Node = node, CheckId = choice == 0 ? id : $"{id}:4" }),
            _ => fixture.Apply(new DeregisterRequest { Node = node }),
        };
    }
}

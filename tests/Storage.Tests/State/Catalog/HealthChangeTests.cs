using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using static Consul.Fast.Storage.Tests.State.StateFixture;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Compares the changes that are derived from the catalog's change log with health queries after each command.</summary>
public sealed class HealthChangeTests : IDisposable
{
    private static readonly string[] s_nodes = ["n1", "N1", "n2", "n3"];
    private static readonly string[] s_ids = ["a", "A", "b"];
    private static readonly string[] s_names = ["web", "WEB", "db"];
    private static readonly string[] s_statuses = [CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];

    private readonly StateFixture _fixture = new();

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Commits_lead_through_every_state_of_the_service(int seed)
    {
        var random = new Random(seed);
        List<IReadOnlyList<CheckServiceNode>> states = [[]];
        for (int step = 0; step < 300; step++)
        {
            var watches = new WatchSet();
            ClusterState.WatchHealth("web", watches);
            Task<WakeReason> woken = _fixture.WaitAsync(watches).AsTask();
            WriteRandomly(random);
            states.Add(_fixture.State.CheckServiceNodes("web", watches: null).Value);
            if (!AreSame(states[^2], states[^1])) Assert.Equal(WakeReason.Changed, await woken.WaitAsync(Until.Deadline));
        }

        for (int start = 0; start < states.Count; start += 1 + random.Next(40))
        {
            Dictionary<ulong, HealthCommit> commits =
                _fixture.State.ReadHealthChanges("Web", (ulong)start)!.ToDictionary(each => each.Index);
            Assert.Equal(commits.Keys.Order(), commits.Keys);
            List<CheckServiceNode> held = [.. states[start]];
            for (int index = start + 1; index < states.Count; index++)
            {
                Assert.Equal(!AreSame(states[index - 1], states[index]), commits.Remove((ulong)index, out HealthCommit? commit));
                foreach ((CheckServiceNode? before, CheckServiceNode? after) in commit?.Updates ?? [])
                {
                    if (before is not null) Assert.Equal(1, held.RemoveAll(before.HasSameRows));
                    if (after is not null) held.Add(after);
                }

                Assert.True(AreSame(held, states[index]), $"the instances differ at index {index}");
            }

            Assert.Empty(commits);
        }
    }

    [Fact]
    public void Changes_that_were_evicted_or_precede_a_snapshot_are_reported_as_missing()
    {
        _fixture.Register("n1", service: Service("web"));
        ulong registered = _fixture.Index;
        for (int i = 0; i < 40; i++)
            _fixture.Register("n2", checks: Check("n2", "large") with { Output = new string((char)('A' + i), 100_000) });
        Assert.Null(_fixture.State.ReadHealthChanges("web", registered));
        Assert.Empty(_fixture.State.ReadHealthChanges("web", _fixture.Index - 1)!);

        using var restarted = new StateFixture { Index = _fixture.Index };
        restarted.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        restarted.Apply(new DeregisterRequest { Node = "n1" });
        Assert.Null(restarted.State.ReadHealthChanges("web", _fixture.Index - 1));
        Assert.Null(Assert.Single(Assert.Single(restarted.State.ReadHealthChanges("web", _fixture.Index)!).Updates).After);
    }

    private static bool AreSame(IReadOnlyList<CheckServiceNode> left, IReadOnlyList<CheckServiceNode> right) =>
        left.Count == right.Count && left.All(instance => right.Any(instance.HasSameRows));

    private void WriteRandomly(Random random)
    {
        switch (random.Next(8))
        {
            case 0:
                _fixture.Apply(new DeregisterRequest { Node = Pick(s_nodes), ServiceId = random.Next(3) == 0 ? "" : Pick(s_ids) });
                break;
            case 1:
                _fixture.Apply(new DeregisterRequest { Node = Pick(s_nodes), CheckId = Pick(s_ids) });
                break;
            case 2:
                // A shared ID renames the node.
                string id = random.Next(2) == 0 ? SessionId : "";
                _fixture.Apply(new RegisterRequest { Node = Pick(s_nodes), Id = id, Address = $"10.0.0.{random.Next(3)}" });
                break;
            case 3 or 4:
                // Many of these transactions fail, and are rolled back.
                _fixture.Apply(
                    new TxnOp { Service = new TxnServiceOp("set", Pick(s_nodes), CreateService()) },
                    new TxnOp { Service = new TxnServiceOp(random.Next(2) == 0 ? "set" : "delete", Pick(s_nodes), CreateService()) },
                    new TxnOp { Check = new TxnCheckOp("set", CreateCheck(Pick(s_nodes))) });
                break;
            default:
                string node = Pick(s_nodes);
                _fixture.Register(node, service: CreateService(), checks: CreateCheck(node));
                break;
        }

        string Pick(string[] values) => values[random.Next(values.Length)];

        NodeService CreateService() => Service(Pick(s_ids), Pick(s_names)) with { Port = random.Next(2) };

        HealthCheck CreateCheck(string node) => Check(node, Pick(s_ids), Pick(s_statuses), random.Next(2) == 0 ? "" : Pick(s_ids));
    }
}

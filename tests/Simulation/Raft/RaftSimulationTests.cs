namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Seeded simulations of whole clusters. A failure reports its seed and shape. Set <c>RAFT_SEED=n</c> to run only that seed, or
/// <c>RAFT_SEEDS=n</c> to run more seeds. See tests/Simulation/README.md.
/// </summary>
public class RaftSimulationTests
{
    private const int SeedsPerShape = 80;

    /// <summary>For the shapes that reuse addresses or lose disks. <see cref="RegressionSeeds"/> has their rare schedules.</summary>
    private const int FewSeeds = 12;

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Clusters_stay_correct_through_faults_and_recover(string shape)
    {
        foreach (ulong seed in Seeds(SimShape.Parse(shape)))
        {
            if (new SimRun(seed, SimShape.Parse(shape)).Execute() is { } failure) Assert.Fail(failure);
        }
    }

    [Fact]
    public void The_same_seed_gives_the_same_run()
    {
        Assert.Equal(Trace(7), Trace(7));
        Assert.NotEqual(Trace(7), Trace(8));
    }

    public static TheoryData<string> Shapes() => [.. SimShape.Chosen];

    private static (long Events, ulong Committed) Trace(ulong seed)
    {
        SimRun run = new(seed, new SimShape(3));
        Assert.Null(run.Execute());
        return (run.Events, run.Committed);
    }

    private static IEnumerable<ulong> Seeds(SimShape shape)
    {
        if (Environment.GetEnvironmentVariable("RAFT_SEED") is { } one) return [ulong.Parse(one)];
        int usual = shape.ReusesAddresses || shape.LosesDisks || shape.WipesDisks ? FewSeeds : SeedsPerShape;
        int count = Environment.GetEnvironmentVariable("RAFT_SEEDS") is { } many ? int.Parse(many) : usual;
        return Enumerable.Range(1, count).Select(i => (ulong)i);
    }
}

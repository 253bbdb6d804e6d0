using Consul.Fast.Daemon.Server.Import.Core;

namespace Consul.Fast.Daemon.Tests.Server.Import;

/// <summary>Runs the <see cref="ImportSimulation"/> with many seeds.</summary>
public sealed class ImportSimulationTests
{
    [Theory]
    [InlineData(ImportScenario.Replace)]
    [InlineData(ImportScenario.WaitingServersGoBack)]
    [InlineData(ImportScenario.OneServerGoesBack)]
    [InlineData(ImportScenario.LostServer)]
    public void One_history_survives_with_every_acknowledged_write(ImportScenario scenario) => Run(scenario, seeds: 500);

    [Fact]
    [Trait("Suite", "Long")]
    public void One_history_survives_with_further_seeds()
    {
        foreach (ImportScenario scenario in Enum.GetValues<ImportScenario>()) Run(scenario, seeds: 5000);
    }

    private static void Run(ImportScenario scenario, int seeds)
    {
        HashSet<WaitCause> causes = [];
        (int moved, int repaired) = (0, 0);
        for (int seed = Samples.Seed * seeds, end = seed + seeds; seed < end; seed++)
        {
            var simulation = new ImportSimulation(seed, scenario);
            if (Record.Exception(simulation.Run) is { } failure) Assert.Fail($"{scenario}, seed {seed}: {failure}");
            causes.UnionWith(simulation.Causes);
            moved += simulation.MovedDuringFailures ? 1 : 0;
            repaired += simulation.NeededOperator ? 1 : 0;
        }

        // The runs must reach the states that they are meant to test, and rarely need the operator.
        Assert.Superset(new HashSet<WaitCause> { WaitCause.ConsulRunning, WaitCause.VoterMissing, WaitCause.OtherImporter }, causes);
        Assert.InRange(moved, seeds / 20, seeds);
        Assert.InRange(repaired, 0, seeds / 50);
    }
}

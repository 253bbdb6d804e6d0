using CsCheck;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>Runs the simulation of a peering's stream. <c>CONSUL_FAST_PEER_STREAM_SEEDS</c> sets the number of seeds.</summary>
public sealed class StreamSimulationTests
{
    [Fact]
    public void Imports_equal_exports_after_healing() => Gen.Int.Holds(
        static seed =>
        {
            using var simulation = new StreamSimulation(seed);
            for (int phase = 0; phase < 4; phase++)
            {
                simulation.RunWithFailures(steps: 200);
                simulation.Heal();
                simulation.AssertImportsEqualExports();
            }

            int writes = simulation.Writes;
            simulation.Connect();
            simulation.Heal();
            simulation.AssertImportsEqualExports();
            Assert.Equal(writes, simulation.Writes);
        },
        rounds: int.TryParse(Environment.GetEnvironmentVariable("CONSUL_FAST_PEER_STREAM_SEEDS"), out int seeds) ? seeds : 20);
}

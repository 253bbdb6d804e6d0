using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Cluster.Tests.Faults.Mesh;
using Consul.Fast.Cluster.Tests.Faults.Peering;
using Consul.Fast.Cluster.Tests.Faults.Workloads;
using Xunit.Abstractions;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Runs the workloads under every fault. The README describes the run and its environment variables.</summary>
public sealed class FaultRunTests(ITestOutputHelper output)
{
    private const int DefaultSeed = 1;

    [Fact]
    [Trait("Suite", "Long")]
    public async Task Cluster_keeps_its_guarantees_under_random_faults()
    {
        int? minutes = ReadSetting("CONSUL_FAST_FAULT_MINUTES");
        int seed = ReadSetting("CONSUL_FAST_FAULT_SEED") ?? (minutes is null ? DefaultSeed : Random.Shared.Next(1_000_000_000));
        var elapsed = Stopwatch.StartNew();
        do
        {
            await VirtualCluster.RunAsync(seed, cluster => RunAsync(cluster, seed));
            seed++;
        }
        while (elapsed.Elapsed.TotalMinutes < minutes);
    }

    private static int? ReadSetting(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private async Task RunAsync(VirtualCluster cluster, int seed)
    {
        var random = new Random(seed);
        await using var vault = new FakeVault(cluster);
        using var deployment = new Deployment(cluster, vault);
        var history = new RunHistory(cluster.Time);
        try
        {
            await deployment.StartAsync();
            int number = 0;
            foreach (Fault[] faults in FaultSchedule.Draw(random))
            {
                using var round = new Round(deployment, history, number++, faults, random.Next());
                await round.RunAsync(FaultSchedule.CreateWorkloads(round, turn: seed + number));
            }

            using var last = new Round(deployment, history, number, FaultSchedule.CreateMeshFaults(), random.Next());
            await last.RunAsync([.. FaultSchedule.CreateMeshWorkloads(last), new PeeringWorkload(last), new ReturningClientWorkload(last)]);
        }
        catch (Exception ex)
        {
            throw new InvalidOperationException($"{ex.Message}\n{history.Save(seed, cluster.Agents)}", ex);
        }

        output.WriteLine($"seed {seed}: {history.Summary}");
    }
}

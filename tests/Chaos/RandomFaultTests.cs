using System.Globalization;
using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Chaos.Tests.Nemesis;

namespace Consul.Fast.Chaos.Tests;

/// <summary>
/// Servers under client load and random faults: no acknowledged write is lost, and no client sees the state go backwards.
/// </summary>
public sealed class RandomFaultTests(ITestOutputHelper output)
{
    private const int Runs = 2;

    /// <summary>Take snapshots constantly, so that a server that was down for long needs a snapshot install.</summary>
    private const string Snapshots = "\"raft_snapshot_threshold\":1000,\"raft_snapshot_interval\":\"2s\",\"raft_trailing_logs\":300";

    [LabTheory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Servers_agree_through_random_faults(int servers)
    {
        int seed = RunSettings.Seed;
        TimeSpan duration = RunSettings.Duration(Runs, usually: TimeSpan.FromSeconds(24));
        var journal = new TestJournal(output, string.Create(CultureInfo.InvariantCulture, $"random-{servers}"));
        await journal.RunAsync(async () =>
        {
            journal.Note(string.Create(CultureInfo.InvariantCulture, $"seed {seed}, {servers} servers, {duration.TotalSeconds:F0} s"));
            foreach (Step step in Schedule.Create(seed, servers).Take(Math.Max(10, (int)(duration.TotalSeconds / 3)))) journal.Note($"  planned: {step}");
            try
            {
                using LabCluster cluster = await LabCluster.StartAsync(servers, journal, Snapshots);
                using var load = new ClientLoad(cluster.Servers, journal, seed);
                await new FaultRun(cluster, load.Records).RunAsync(Schedule.Create(seed, servers), duration);
                await FinalChecks.AllWell(cluster, load);
            }
            catch (Exception ex)
            {
                throw new InvalidOperationException($"seed {seed}: {ex.Message}", ex);
            }
        });
    }
}

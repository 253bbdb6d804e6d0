using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>Servers whose fsync calls fail lose no acknowledged write.</summary>
public sealed class SyncFailureTests(ITestOutputHelper output)
{
    private const int Seed = 20261226;
    private const string Snapshots = "\"raft_snapshot_threshold\":50,\"raft_snapshot_interval\":\"1s\",\"raft_trailing_logs\":10";

    [LabFact]
    public async Task Servers_restart_with_all_data_after_log_and_snapshot_syncs_fail()
    {
        var journal = new TestJournal(output, "failed-syncs");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal, Snapshots);
            using var load = new ClientLoad(cluster.Servers, journal, Seed);
            LabServer leader = await cluster.WaitForLeader();

            journal.Note($"fail the syncs of {leader.Name}");
            await FailSyncsAsync(leader, "*", failures: 1);
            int before = load.Records.CompletedWrites;
            await Until.True(() => load.Records.CompletedWrites > before + 50, "writes while the old leader cannot sync");

            journal.Note("fail the snapshot syncs of all servers, then kill them");
            await Task.WhenAll(cluster.Servers.Select(static server => FailSyncsAsync(server, SyncFaults.SnapshotFiles, failures: 3)));
            await Task.WhenAll(cluster.Servers.Select(static server => server.KillAsync()));
            foreach (LabServer server in cluster.Servers)
            {
                server.SyncFaults.Heal();
                server.Start();
            }

            await FinalChecks.AllWell(cluster, load);
        });
    }

    private static Task FailSyncsAsync(LabServer server, string pattern, int failures)
    {
        server.SyncFaults.Fail(pattern);
        int target = server.SyncFaults.Failures + failures;
        // Consul makes its system calls directly, so the faults do not reach it.
        return Until.True(() => LabMachine.TestsReference || server.SyncFaults.Failures >= target, $"failed syncs on {server.Name}");
    }
}

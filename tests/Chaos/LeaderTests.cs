using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>Leadership when servers crash, restart or cannot write to disk.</summary>
public sealed class LeaderTests(ITestOutputHelper output)
{
    private const int Seed = 20260802;
    private const int Kills = 3;
    private static readonly TimeSpan s_electionMax = TimeSpan.FromSeconds(2.5);

    [LabFact]
    [Trait("Suite", "Timed")]
    public async Task Killed_leader_has_a_successor_within_two_and_a_half_seconds()
    {
        var journal = new TestJournal(output, "leader-killed");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal);
            for (int kill = 0; kill < Kills; kill++)
            {
                LabServer leader = await cluster.WaitForLeader();
                LabServer[] others = [.. cluster.Servers.Where(server => server != leader)];
                var watch = Stopwatch.StartNew();
                await leader.KillAsync();
                await Until.True(async () => await cluster.FindLeader(others) is not null, "a successor");
                TimeSpan elected = watch.Elapsed;
                await Until.True(async () => (await others[0].Http.Put("/v1/kv/after", "x")).Is(200), "a write after the election");
                journal.Note(string.Create(
                    CultureInfo.InvariantCulture,
                    $"elected after {elected.TotalMilliseconds:F0} ms, first write after {watch.Elapsed.TotalMilliseconds:F0} ms"));
                if (ProgramFile.IsPublished && !LabMachine.TestsReference) Assert.True(elected <= s_electionMax, $"elected after {elected.TotalSeconds:F2} s");
                leader.Start();
                await FinalChecks.Converged(cluster);
            }

            FinalChecks.LogsAreClean(cluster.Servers);
        });
    }

    [LabFact]
    [Trait("Suite", "Timed")]
    public async Task Restarted_followers_cause_no_election()
    {
        var journal = new TestJournal(output, "follower-restarted");
        await journal.RunAsync(async () =>
        {
            // While one follower is down, the leader steps down if the other is slow for a whole lease.
            using LabCluster cluster = await LabCluster.StartAsync(3, journal, raftMultiplier: 3);
            using var load = new ClientLoad(cluster.Servers, journal, Seed);
            LabServer leader = await cluster.WaitForLeader();
            long term = (await leader.RaftAsync())!.Term;
            foreach (LabServer follower in cluster.Servers.Where(server => server != leader))
            {
                await follower.KillAsync();
                follower.Start();
                await CaughtUp(leader, follower);
                await follower.TerminateAsync();
                follower.Start();
                await CaughtUp(leader, follower);
            }

            await FinalChecks.AllWell(cluster, load);
            RaftState after = (await leader.RaftAsync())!;
            Assert.Equal((true, term), (after.IsLeader, after.Term));
        });
    }

    [LabFact]
    public async Task Leader_whose_disk_stalls_is_replaced()
    {
        if (LabMachine.TestsReference)
        {
            output.WriteLine("A real Consul whose disk stalls goes on leading.");
            return;
        }

        var journal = new TestJournal(output, "disk-stalled");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal);
            using var load = new ClientLoad(cluster.Servers, journal, Seed);
            LabServer leader = await cluster.WaitForLeader();
            LabServer[] others = [.. cluster.Servers.Where(server => server != leader)];
            await Until.True(() => load.Records.CompletedWrites > 100, "writes before the fault");
            var watch = Stopwatch.StartNew();
            leader.Disk.Stall();
            journal.Note($"stalled the disk of {leader.Name}");
            await Until.True(async () => await cluster.FindLeader(others) is not null, "a successor");
            journal.Note(string.Create(CultureInfo.InvariantCulture, $"successor after {watch.Elapsed.TotalSeconds:F2} s"));
            await Until.True(async () => (await others[0].Http.Put("/v1/kv/after", "x")).Is(200), "a write while the disk stalls");
            leader.Disk.Resume();
            await FinalChecks.AllWell(cluster, load);
        });
    }

    [LabFact]
    public async Task Leader_whose_disk_is_full_loses_nothing()
    {
        var journal = new TestJournal(output, "disk-full");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal);
            using var load = new ClientLoad(cluster.Servers, journal, Seed);
            LabServer leader = await cluster.WaitForLeader();
            await Until.True(() => load.Records.CompletedWrites > 100, "writes before the fault");
            leader.Disk.Fill();
            journal.Note($"filled the disk of {leader.Name}");
            await WriteUntilItGivesUp(leader, journal);
            int before = load.Records.CompletedWrites;
            await Until.True(
                () => load.Records.CompletedWrites > before + 50, "others take over from a leader that cannot write", TimeSpan.FromSeconds(20));
            journal.Note($"leader is now {(await cluster.WaitForLeader()).Name}");
            leader.Disk.Free();
            await FinalChecks.AllWell(cluster, load);
        });
    }

    /// <summary>Writes more than the log may have preallocated, until the server rejects a write or loses leadership.</summary>
    private static async Task WriteUntilItGivesUp(LabServer leader, TestJournal journal)
    {
        const int Bytes = 370_000;
        const int Most = 400;
        // The log may be compressed, so the values must be incompressible.
        byte[] noise = new byte[Bytes];
        new Random(Seed).NextBytes(noise);
        string value = Convert.ToBase64String(noise);
        for (int write = 0; write < Most; write++)
        {
            // Each value is unique, because a write that changes nothing would not reach the log.
            Reply reply = await leader.Http.Put(
                string.Create(CultureInfo.InvariantCulture, $"/v1/kv/large/{write % 10}"), $"{write} {value}");
            bool isLeader = await leader.RaftAsync() is { IsLeader: true };
            if (reply.Is(200) && isLeader) continue;
            journal.Note($"after {write} large writes: {reply}; {leader.Name} {(isLeader ? "leads" : "leads no more")}");
            return;
        }

        Assert.Fail($"{Most} large writes fit on a full disk");
    }

    private static Task CaughtUp(LabServer leader, LabServer follower) => Until.True(
        async () => await leader.RaftAsync() is { } first && await follower.RaftAsync() is { State: "Follower" } second
            && second.Applied >= first.Applied - 100 && second.Applied > 0,
        $"{follower.Name} follows again");
}

using Consul.Fast.Consensus;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>When leadership must move, when it must not, and how soon. Every run also checks the simulator's invariants.</summary>
public class FailoverScenarioTests
{
    private const ulong SeedsPerShape = 4;

    private static readonly string[] s_shapes = ["3+0", "5+0", "3+0x"];

    [Theory]
    [InlineData(0.3)]
    [InlineData(2)]
    [InlineData(15)]
    public void Equally_slow_disks_cause_no_election(double seconds) => Run((cluster, leader, _) =>
    {
        foreach (SimServer server in cluster.Servers) server.Writer.Latency = Seconds(seconds);
        AssertStable(cluster, 40);
        RequestOutcome? read = null;
        leader.Read(0, (outcome, _) => read = outcome);
        cluster.Run(Seconds(0.1));
        Assert.Equal(RequestOutcome.Done, read);
    });

    [Fact]
    public void Servers_keep_their_leader_with_dev_mode_timeouts() =>
        Run(static (cluster, _, _) => AssertStable(cluster, 10), timings: RaftTimings.Development);

    [Fact]
    public void A_leader_that_dies_is_replaced_within_two_and_a_half_seconds() => Run(
        static (cluster, leader, _) =>
        {
            leader.Crash(rejectsQuickly: false);
            AssertReplaced(cluster, leader, 2.5);
        },
        timings: RaftTimings.ForMultiplier(1));

    [Fact]
    public void Stalled_followers_are_not_mistaken_for_a_broken_link() => Run((cluster, _, followers) =>
    {
        foreach (SimServer server in followers) server.Writer.StalledUntil = cluster.Time.Now + Seconds(30);
        AssertStable(cluster, 35);
    });

    [Fact]
    public void Followers_with_full_disks_are_not_mistaken_for_a_broken_link() => Run((cluster, _, followers) =>
    {
        foreach (SimServer server in followers) server.Writer.RejectsEntries = true;
        AssertStable(cluster, 40);
    }, seeds: 1);

    [Theory]
    [InlineData(0.4, 12)]
    [InlineData(20, 1.5)]
    public void A_leader_with_the_only_slow_disk_is_replaced_once(double seconds, double limit) => Run((cluster, leader, _) =>
    {
        leader.Writer.Latency = Seconds(seconds);
        AssertReplaced(cluster, leader, limit);
        AssertStable(cluster, 20);
    });

    [Fact]
    public void Stalls_that_hit_every_leader_cause_one_election_but_a_hanging_disk_another() => Run((cluster, leader, _) =>
    {
        leader.Writer.StalledUntil = cluster.Time.Now + Seconds(3);
        AssertReplaced(cluster, leader, 1.5);
        SimServer next = cluster.Leader!;
        for (int i = 0; i < 5; i++)
        {
            next.Writer.StalledUntil = cluster.Time.Now + Seconds(3);
            AssertStable(cluster, 5);
        }

        next.Writer.StalledUntil = cluster.Time.Now + Seconds(20);
        AssertReplaced(cluster, next, 12);
    }, seeds: 2);

    [Fact]
    public void A_transfer_passes_over_the_voters_that_are_stopping() => Run((cluster, leader, followers) =>
    {
        SimServer remaining = followers[(int)cluster.Seed % followers.Length];
        foreach (SimServer server in cluster.Servers.Where(server => server != remaining)) server.Core.DeclineLeadership();
        leader.HandOver(null);
        AssertReplaced(cluster, leader, 0.3);
        Assert.Same(remaining, cluster.Leader);
        Restart(cluster, except: remaining);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stopping_voter_is_elected_only_if_no_other_has_the_log(bool isBehind) => Run((cluster, leader, followers) =>
    {
        SimServer remaining = followers[0];
        if (isBehind) remaining.Crash(rejectsQuickly: true);
        cluster.Run(Seconds(1));
        foreach (SimClient client in cluster.Workload) client.Stopped = true;
        cluster.Run(Seconds(2));
        foreach (SimServer server in followers[1..]) server.Core.DeclineLeadership();
        leader.Crash(rejectsQuickly: true);
        if (isBehind) remaining.Start();
        AssertReplaced(cluster, leader, 6);
        Assert.Equal(isBehind, cluster.Leader != remaining);
        Restart(cluster, except: remaining);
        foreach (SimClient client in cluster.Workload)
        {
            client.Stopped = false;
            client.Start();
        }
    });

    [Fact]
    public void Short_periods_of_slowness_cause_no_election() => Run((cluster, leader, _) =>
    {
        for (int i = 0; i < 3; i++)
        {
            leader.Writer.Latency = Seconds(0.4);
            AssertStable(cluster, 8);
            leader.Writer.Latency = default;
            AssertStable(cluster, 2);
        }
    });

    [Theory]
    [InlineData(0.4, false)]
    [InlineData(5, false)]
    [InlineData(0, true)]
    public void A_degraded_leader_stays_if_the_quorum_needs_it(double seconds, bool dropsPackets) => Run((cluster, leader, followers) =>
    {
        foreach (SimServer server in followers.Take(followers.Length / 2)) server.Crash(rejectsQuickly: false);
        leader.Writer.Latency = Seconds(seconds);
        if (dropsPackets) cluster.Network.DropsLargePackets.Add(leader);
        AssertStable(cluster, 20);
    });

    [Fact]
    public void A_leader_whose_link_drops_entries_is_replaced_once() => Run((cluster, leader, _) =>
    {
        cluster.Network.DropsLargePackets.Add(leader);
        AssertReplaced(cluster, leader, 20);
        AssertStable(cluster, 20);
    });

    [Fact]
    public void Slowness_that_follows_the_leader_causes_few_elections() => Run(
        (cluster, _, _) =>
        {
            int before = cluster.Ledger.Leaders;
            foreach (SimClient client in cluster.Workload) client.Stopped = true;
            for (int second = 0; second < 400; second++)
            {
                foreach (SimServer server in cluster.Servers) server.Writer.Latency = Seconds(server.IsLeader ? 0.2 : 0);
                cluster.Leader?.Step(static (core, now) => core.Propose(now, EntryType.Barrier, default));
                cluster.Run(Seconds(1));
            }

            // Each server hands over immediately, after one minute, and after two more minutes.
            Assert.InRange(cluster.Ledger.Leaders - before, 2, 3 * cluster.Servers.Length);
            foreach (SimClient client in cluster.Workload)
            {
                client.Stopped = false;
                client.Start();
            }
        },
        seeds: 1);

    [Fact]
    public void A_transfer_avoids_a_voter_that_has_just_failed() => Run((cluster, leader, followers) =>
    {
        followers[cluster.Seed % 2].Crash(rejectsQuickly: false);
        leader.HandOver(null);
        AssertReplaced(cluster, leader, 0.1);
    });

    [Fact]
    public void A_transfer_commits_the_logged_entries_first() => Run((cluster, leader, _) =>
    {
        leader.Writer.Latency = Seconds(0.05);
        leader.Step(static (core, now) => core.Propose(now, EntryType.Barrier, default));
        ulong last = leader.Core.LastIndex;
        leader.HandOver(null);
        for (int i = 0; i < 300 && leader.IsLeader; i++) cluster.Run(Seconds(0.001));
        Assert.Equal((false, last), (leader.IsLeader, leader.Core.CommitIndex));
    });

    [Fact]
    public void A_returning_follower_catches_up_within_a_second() => Run((cluster, leader, followers) =>
    {
        followers[0].Crash(rejectsQuickly: true);
        cluster.Run(Seconds(11));
        ulong missed = leader.Core.CommitIndex;
        followers[0].Start();
        Assert.True(cluster.RunUntil(() => followers[0].AppliedIndex >= missed, Seconds(1)));
    });

    [Fact]
    public void One_slow_snapshot_suffices_although_the_leader_takes_more() => Run((cluster, leader, followers) =>
    {
        followers[0].Crash(rejectsQuickly: true);
        cluster.Network.SnapshotDelay = Seconds(4);
        for (int second = 0; second < 25; second++)
        {
            if (second == 3) followers[0].Start();
            leader.TakeSnapshot();
            cluster.Run(Seconds(1));
        }

        Assert.Equal(1, cluster.Network.SnapshotsInstalled);
        Assert.True(followers[0].AppliedIndex > leader.Core.SnapshotIndex);
        Assert.True(leader.Core.FirstIndex + 10 > leader.Core.SnapshotIndex, "the retained entries were not released");
    });

    [Fact]
    public void A_failed_write_after_a_snapshot_costs_no_entries_at_the_next_start() => Run((cluster, leader, followers) =>
    {
        // The deposed leader's log conflicts with the snapshot that it receives, and reaches beyond it.
        cluster.Network.Split(cluster.Servers, server => server == leader ? 1 : 0);
        for (int i = 0; i < 1000; i++) leader.Step(static (core, now) => core.Propose(now, EntryType.Barrier, default));
        AssertReplaced(cluster, leader, 10);
        cluster.Run(Seconds(2));
        foreach (SimServer server in followers) server.TakeSnapshot();
        cluster.Run(Seconds(1));
        leader.Writer.Latency = Seconds(0.2);
        cluster.Network.Join();
        Assert.True(cluster.RunUntil(() => leader.Core.SnapshotIndex > 0, Seconds(20)));
        leader.Writer.Faulty = true;
        cluster.Run(Seconds(0.5));
        (leader.Writer.Faulty, leader.Writer.Latency) = (false, default);
        Assert.True(cluster.RunUntil(() => leader.Core.CommitIndex > leader.Core.SnapshotIndex, Seconds(20)));
        ulong committed = leader.Core.CommitIndex;
        leader.Crash(rejectsQuickly: true);
        leader.Start();
        Assert.InRange(committed, 0ul, leader.Core.LastIndex);
    }, seeds: 1);

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    /// <summary>Lets the stopping servers return, so that the run's final checks find a healthy cluster.</summary>
    private static void Restart(SimCluster cluster, SimServer except)
    {
        foreach (SimServer server in cluster.Servers.Where(server => server != except))
        {
            server.Crash(rejectsQuickly: true);
            server.Start();
        }
    }

    private static void AssertStable(SimCluster cluster, double seconds)
    {
        SimServer leader = cluster.Leader!;
        ulong term = leader.Core.Term;
        cluster.Run(Seconds(seconds));
        Assert.Equal((true, term), (leader.IsLeader, leader.Core.Term));
    }

    private static void AssertReplaced(SimCluster cluster, SimServer former, double seconds) => Assert.True(
        cluster.RunUntil(
            () => cluster.Leader is { } next && next != former && cluster.Ledger.HasCommitOf(next.Core.Term), Seconds(seconds)),
        "no other leader has committed an entry");

    /// <param name="scenario">Receives the cluster, its leader and the followers.</param>
    private static void Run(Action<SimCluster, SimServer, SimServer[]> scenario, ulong seeds = SeedsPerShape, RaftTimings? timings = null)
    {
        foreach (SimShape shape in s_shapes.Select(SimShape.Parse))
        {
            for (ulong seed = 1; seed <= seeds; seed++)
            {
                string? failure = new SimRun(seed, shape with { Timings = timings ?? shape.Timings }).Execute(
                    cluster => scenario(cluster, cluster.Leader!, [.. cluster.Servers.Where(static server => !server.IsLeader)]));
                if (failure is not null) Assert.Fail(failure);
            }
        }
    }
}

using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Leader.AutopilotBed;

namespace Consul.Fast.Daemon.Tests.Leader;

public sealed class AutopilotLoopTests
{
    [Fact]
    public async Task First_leader_stores_its_autopilot_configuration()
    {
        await using var bed = new AutopilotBed(new AutopilotConfig { MaxTrailingLogs = 77, MinQuorum = 3, RedundancyZoneTag = "zone" });
        await bed.StartAsync();
        AutopilotConfiguration stored = bed.Store.Current.Autopilot!;
        Assert.Equal((77ul, 3ul, "zone", 200_000_000L, true), Facts(stored));
        await bed.Loop.StopAsync();
        await bed.StartAsync();
        Assert.Same(stored, bed.Store.Current.Autopilot);

        static (ulong Trailing, ulong Quorum, string Zone, long ContactNs, bool Cleanup) Facts(AutopilotConfiguration c) =>
            (c.MaxTrailingLogs, c.MinQuorum, c.RedundancyZoneTag, c.LastContactThresholdNs, c.CleanupDeadServers);
    }

    [Fact]
    public async Task Leader_uses_local_stats_and_queries_the_other_servers()
    {
        await using var bed = new AutopilotBed();
        await bed.Commands.ProposeAsync(new RegisterRequest
        {
            Node = "s2",
            Id = IdOf(2),
            Address = "10.0.0.2",
            NodeMeta = SortedMap<string>.Create([new("rack", "7")]),
        });
        bed.AddVoters(2, 3);
        await bed.StartAsync();
        await bed.LookAsync();
        AutopilotState state = bed.Loop.State;
        Assert.True(state.Healthy);
        Assert.Equal((1, IdOf(1)), (state.FailureTolerance, state.Leader));
        Assert.Equal(new ServerProgress(0, 3, bed.Raft.Status.LastLogIndex), state.Find(IdOf(1))!.Stats);
        Assert.Equal(new ServerProgress(10_000_000, 3, 1), state.Find(IdOf(2))!.Stats);
        Assert.Equal("7", Assert.Single(state.Find(IdOf(2))!.Server.Meta!).Value);
        Assert.Null(state.Find(IdOf(3))!.Server.Meta);
        Assert.DoesNotContain("s1", bed.Asked);
        Assert.Equal(1, Gauge(bed, "autopilot.failure_tolerance"));
        Assert.Equal(1, Gauge(bed, "autopilot.healthy"));
    }

    [Fact]
    public async Task Unresponsive_server_keeps_its_last_stats()
    {
        await using var bed = new AutopilotBed();
        bed.AddVoters(2);
        bed.Answer = static _ => new RaftStats("5ms", 1, 3);
        await bed.StartAsync();
        await bed.LookAsync();
        bed.Answer = static _ => null;
        await bed.LookAsync();
        Assert.Equal(5_000_000, bed.Loop.State.Find(IdOf(2))!.Stats.LastContactNs);
        bed.Answer = static _ => RpcResult<RaftStats>.Fail("rpc error making call: EOF");
        await bed.LookAsync();
        Assert.Equal(5_000_000, bed.Loop.State.Find(IdOf(2))!.Stats.LastContactNs);
        bed.Answer = static _ => new RaftStats("never", 1, 3);
        await bed.LookAsync();
        Assert.Equal(0, bed.Loop.State.Find(IdOf(2))!.Stats.LastContactNs);
    }

    [Fact]
    public async Task Unhealthy_server_shows_in_the_metrics()
    {
        await using var bed = new AutopilotBed();
        bed.AddVoters(2, 3);
        bed.Answer = static server => new RaftStats(server.Name == "s2" ? "300ms" : "1ms", 1, 3);
        await bed.StartAsync();
        await bed.LookAsync();
        Assert.False(bed.Loop.State.Healthy);
        Assert.Equal(0, Gauge(bed, "autopilot.failure_tolerance"));
        Assert.Equal(0, Gauge(bed, "autopilot.healthy"));
    }

    [Fact]
    public async Task New_leader_promotes_a_new_server_immediately()
    {
        await using var bed = new AutopilotBed();
        await bed.StartAsync();
        Assert.Null(await bed.AddAsync(bed.Join(2)));
        await Until.True(() => bed.Raft.SuffrageOf(IdOf(2)) == Suffrage.Voter);
        Assert.Equal([$"AddNonVoter {IdOf(2)} {AddressOf(2)}", $"AddVoter {IdOf(2)} {AddressOf(2)}"], bed.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task New_server_is_promoted_after_the_stabilization_time()
    {
        await using var bed = new AutopilotBed();
        await bed.StartAsync();
        await bed.LookAsync();
        bed.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.Null(await bed.AddAsync(bed.Join(2)));
        await bed.LookAsync();
        bed.Time.Advance(TimeSpan.FromSeconds(9.9));
        await bed.LookAsync();
        await bed.LookAsync();
        Assert.Equal(Suffrage.NonVoter, bed.Raft.SuffrageOf(IdOf(2)));
        bed.Time.Advance(TimeSpan.FromSeconds(0.1));
        await Until.True(() => bed.Raft.SuffrageOf(IdOf(2)) == Suffrage.Voter);
    }

    [Fact]
    public async Task Stable_server_is_promoted_between_rounds_but_not_early()
    {
        await using var bed = new AutopilotBed(reconcileInterval: TimeSpan.FromHours(1));
        await bed.StartAsync();
        Assert.Null(await bed.AddAsync(bed.Join(2)));
        await bed.LookAsync();
        bed.Time.Advance(TimeSpan.FromSeconds(9.9));
        await bed.LookAsync();
        Assert.Equal(Suffrage.NonVoter, bed.Raft.SuffrageOf(IdOf(2)));
        bed.Time.Advance(TimeSpan.FromSeconds(0.1));
        await Until.True(() => bed.Raft.SuffrageOf(IdOf(2)) == Suffrage.Voter);
    }

    [Fact]
    public async Task Failed_server_is_force_left_and_a_stale_server_is_removed()
    {
        await using var bed = new AutopilotBed();
        bed.AddVoters(2, 3, 4, 5);
        await bed.StartAsync();
        bed.Forget(4);
        bed.Join(5, MemberStatus.Failed);
        await Until.True(() => bed.Raft.SuffrageOf(IdOf(4)) is null && bed.Forced.Length > 0);
        Assert.Equal(["s5"], bed.Forced.Distinct());
        Assert.Equal([$"Remove {IdOf(4)}"], bed.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task Dead_servers_are_not_removed_below_min_quorum()
    {
        await using var bed = new AutopilotBed(new AutopilotConfig { MinQuorum = 5 });
        bed.AddVoters(2, 3, 4, 5);
        await bed.StartAsync();
        bed.Forget(4);
        bed.Join(5, MemberStatus.Failed);
        await bed.LookAsync();
        Assert.Null(await bed.Membership.PruneAsync(CancellationToken.None));
        Assert.Empty(bed.Forced);
        Assert.Empty(bed.Raft.ChangesSoFar);
        var lower = new AutopilotRequest { Configuration = bed.Store.Current.Autopilot! with { MinQuorum = 3 } };
        Assert.Null((await bed.Commands.ProposeAsync(lower)).Error);
        await Until.True(() => bed.Raft.SuffrageOf(IdOf(4)) is null && bed.Forced.Length > 0);
    }

    [Fact]
    public async Task Stopped_autopilot_has_no_state_and_does_nothing()
    {
        await using var bed = new AutopilotBed();
        bed.AddVoters(2);
        await bed.StartAsync();
        await bed.LookAsync();
        await bed.Loop.StopAsync();
        Assert.Same(AutopilotState.None, bed.Loop.State);
        Assert.True(double.IsNaN(Gauge(bed, "autopilot.healthy")));
        int asked = bed.Asked.Count;
        Assert.Null(await bed.AddAsync(bed.Join(3)));
        await Task.Yield();
        Assert.Equal(asked, bed.Asked.Count);
        await bed.StartAsync();
        await Until.True(() => bed.Raft.SuffrageOf(IdOf(3)) == Suffrage.Voter);
    }

    [Fact]
    public async Task Leadership_loss_stops_autopilot_without_waiting_for_unresponsive_servers()
    {
        await using var bed = new AutopilotBed();
        bed.AddVoters(2);
        bed.Answer = static _ => null;
        using var leadership = new CancellationTokenSource();
        Assert.Null(await bed.Loop.StartAsync(leadership.Token));
        await Until.True(() => bed.Asked.Count > 0);
        await leadership.CancelAsync();
        await bed.Loop.StopAsync().AsTask().WaitAsync(Until.Deadline);
    }

    private static double Gauge(AutopilotBed bed, string name) =>
        bed.Metrics.All().Single(series => series.Name.EndsWith(name, StringComparison.Ordinal)).ReadTotals().Gauge;
}

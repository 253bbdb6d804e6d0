using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Leader.AutopilotFixture;

namespace Consul.Fast.Daemon.Tests.Leader;

public sealed class AutopilotLoopTests
{
    [Fact]
    public async Task First_leader_stores_its_autopilot_configuration()
    {
        await using var fixture = new AutopilotFixture(
            new AutopilotConfig { MaxTrailingLogs = 77, MinQuorum = 3, RedundancyZoneTag = "zone" });
        await fixture.StartAsync();
        AutopilotConfiguration stored = fixture.Store.Current.Autopilot!;
        Assert.Equal((77ul, 3ul, "zone", 200_000_000L, true), Facts(stored));
        await fixture.Loop.StopAsync();
        await fixture.StartAsync();
        Assert.Same(stored, fixture.Store.Current.Autopilot);

        static (ulong Trailing, ulong Quorum, string Zone, long ContactNs, bool Cleanup) Facts(AutopilotConfiguration c) =>
            (c.MaxTrailingLogs, c.MinQuorum, c.RedundancyZoneTag, c.LastContactThresholdNs, c.CleanupDeadServers);
    }

    [Fact]
    public async Task Leader_uses_local_stats_and_queries_the_other_servers()
    {
        await using var fixture = new AutopilotFixture();
        await fixture.Commands.ProposeAsync(new RegisterRequest
        {
            Node = "s2",
            Id = GetId(2),
            Address = "10.0.0.2",
            NodeMeta = SortedMap<string>.Create([new("rack", "7")]),
        });
        fixture.AddVoters(2, 3);
        await fixture.StartAsync();
        await fixture.UpdateHealthAsync();
        AutopilotState state = fixture.Loop.State;
        Assert.True(state.Healthy);
        Assert.Equal((1, GetId(1)), (state.FailureTolerance, state.Leader));
        Assert.Equal(new ServerProgress(0, 3, fixture.Raft.Status.LastLogIndex), state.Find(GetId(1))!.Stats);
        Assert.Equal(new ServerProgress(10_000_000, 3, 1), state.Find(GetId(2))!.Stats);
        Assert.Equal("7", Assert.Single(state.Find(GetId(2))!.Server.Meta!).Value);
        Assert.Null(state.Find(GetId(3))!.Server.Meta);
        Assert.DoesNotContain("s1", fixture.Queried);
        Assert.Equal(1, Gauge(fixture, "autopilot.failure_tolerance"));
        Assert.Equal(1, Gauge(fixture, "autopilot.healthy"));
    }

    [Fact]
    public async Task Unresponsive_server_keeps_its_last_stats()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2);
        fixture.Handler = static _ => new RaftStats("5ms", 1, 3);
        await fixture.StartAsync();
        await fixture.UpdateHealthAsync();
        fixture.Handler = static _ => null;
        await fixture.UpdateHealthAsync();
        Assert.Equal(5_000_000, fixture.Loop.State.Find(GetId(2))!.Stats.LastContactNs);
        fixture.Handler = static _ => RpcResult<RaftStats>.Fail("rpc error making call: EOF");
        await fixture.UpdateHealthAsync();
        Assert.Equal(5_000_000, fixture.Loop.State.Find(GetId(2))!.Stats.LastContactNs);
        fixture.Handler = static _ => new RaftStats("never", 1, 3);
        await fixture.UpdateHealthAsync();
        Assert.Equal(0, fixture.Loop.State.Find(GetId(2))!.Stats.LastContactNs);
    }

    [Fact]
    public async Task Unhealthy_server_shows_in_the_metrics()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2, 3);
        fixture.Handler = static server => new RaftStats(server.Name == "s2" ? "300ms" : "1ms", 1, 3);
        await fixture.StartAsync();
        await fixture.UpdateHealthAsync();
        Assert.False(fixture.Loop.State.Healthy);
        Assert.Equal(0, Gauge(fixture, "autopilot.failure_tolerance"));
        Assert.Equal(0, Gauge(fixture, "autopilot.healthy"));
    }

    [Fact]
    public async Task New_leader_promotes_a_new_server_immediately()
    {
        await using var fixture = new AutopilotFixture();
        await fixture.StartAsync();
        Assert.Null(await fixture.AddAsync(fixture.Join(2)));
        await Until.True(() => fixture.Raft.GetSuffrage(GetId(2)) == Suffrage.Voter);
        Assert.Equal([$"AddNonVoter {GetId(2)} {GetAddress(2)}", $"AddVoter {GetId(2)} {GetAddress(2)}"], fixture.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task New_server_is_promoted_after_the_stabilization_time()
    {
        await using var fixture = new AutopilotFixture();
        await fixture.StartAsync();
        await fixture.UpdateHealthAsync();
        fixture.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.Null(await fixture.AddAsync(fixture.Join(2)));
        await fixture.UpdateHealthAsync();
        fixture.Time.Advance(TimeSpan.FromSeconds(9.9));
        await fixture.UpdateHealthAsync();
        await fixture.UpdateHealthAsync();
        Assert.Equal(Suffrage.NonVoter, fixture.Raft.GetSuffrage(GetId(2)));
        fixture.Time.Advance(TimeSpan.FromSeconds(0.1));
        await Until.True(() => fixture.Raft.GetSuffrage(GetId(2)) == Suffrage.Voter);
    }

    [Fact]
    public async Task Stable_server_is_promoted_between_rounds_but_not_early()
    {
        await using var fixture = new AutopilotFixture(reconcileInterval: TimeSpan.FromHours(1));
        await fixture.StartAsync();
        Assert.Null(await fixture.AddAsync(fixture.Join(2)));
        await fixture.UpdateHealthAsync();
        fixture.Time.Advance(TimeSpan.FromSeconds(9.9));
        await fixture.UpdateHealthAsync();
        Assert.Equal(Suffrage.NonVoter, fixture.Raft.GetSuffrage(GetId(2)));
        fixture.Time.Advance(TimeSpan.FromSeconds(0.1));
        await Until.True(() => fixture.Raft.GetSuffrage(GetId(2)) == Suffrage.Voter);
    }

    [Fact]
    public async Task Failed_server_is_force_left_and_a_stale_server_is_removed()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2, 3, 4, 5);
        await fixture.StartAsync();
        fixture.Forget(4);
        fixture.Join(5, MemberStatus.Failed);
        await Until.True(() => fixture.Raft.GetSuffrage(GetId(4)) is null && fixture.Forced.Length > 0);
        Assert.Equal(["s5"], fixture.Forced.Distinct());
        Assert.Equal([$"Remove {GetId(4)}"], fixture.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task Dead_servers_are_not_removed_below_min_quorum()
    {
        await using var fixture = new AutopilotFixture(new AutopilotConfig { MinQuorum = 5 });
        fixture.AddVoters(2, 3, 4, 5);
        await fixture.StartAsync();
        fixture.Forget(4);
        fixture.Join(5, MemberStatus.Failed);
        await fixture.UpdateHealthAsync();
        Assert.Null(await fixture.Membership.PruneAsync(CancellationToken.None));
        Assert.Empty(fixture.Forced);
        Assert.Empty(fixture.Raft.ChangesSoFar);
        var lower = new AutopilotRequest { Configuration = fixture.Store.Current.Autopilot! with { MinQuorum = 3 } };
        Assert.Null((await fixture.Commands.ProposeAsync(lower)).Error);
        await Until.True(() => fixture.Raft.GetSuffrage(GetId(4)) is null && fixture.Forced.Length > 0);
    }

    [Fact]
    public async Task Stopped_autopilot_has_no_state_and_does_nothing()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2);
        await fixture.StartAsync();
        await fixture.UpdateHealthAsync();
        await fixture.Loop.StopAsync();
        Assert.Same(AutopilotState.None, fixture.Loop.State);
        Assert.True(double.IsNaN(Gauge(fixture, "autopilot.healthy")));
        int requestCount = fixture.Queried.Count;
        Assert.Null(await fixture.AddAsync(fixture.Join(3)));
        await Task.Yield();
        Assert.Equal(requestCount, fixture.Queried.Count);
        await fixture.StartAsync();
        await Until.True(() => fixture.Raft.GetSuffrage(GetId(3)) == Suffrage.Voter);
    }

    [Fact]
    public async Task Leadership_loss_stops_autopilot_without_waiting_for_unresponsive_servers()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2);
        fixture.Handler = static _ => null;
        using var leadership = new CancellationTokenSource();
        Assert.Null(await fixture.Loop.StartAsync(leadership.Token));
        await Until.True(() => fixture.Queried.Count > 0);
        await leadership.CancelAsync();
        await fixture.Loop.StopAsync().AsTask().WaitAsync(Until.Deadline);
    }

    private static double Gauge(AutopilotFixture fixture, string name) =>
        fixture.Metrics.All().Single(series => series.Name.EndsWith(name, StringComparison.Ordinal)).ReadTotals().Gauge;
}

using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

public class LeaderTests
{
    private static readonly AppendResponse Accepted = new(2, 0, Success: true);

    [Fact]
    public void A_new_leader_appends_a_noop_and_heartbeats_immediately()
    {
        CoreFixture fixture = CoreFixture.Leader();
        Assert.Equal((2ul, 2ul, EntryType.Noop), (fixture.Written[^1].Index, fixture.Written[^1].Term, fixture.Written[^1].Type));
        fixture.Elapse(TimeSpan.Zero);
        Assert.Contains(fixture.Sent, s => s.Peer == "b" && s.Request is AppendRequest { Count: 1, PrevIndex: 1, Heartbeat: false });
        Assert.Contains(fixture.Sent, s => s.Peer == "c" && s.Request is AppendRequest { Heartbeat: true, PrevIndex: 0, LeaderCommit: 0 });
    }

    [Fact]
    public void Entries_replicate_during_the_local_write_and_commit_when_both_are_done()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        Assert.Equal([1ul, 2ul], fixture.Applied);
        fixture.Step((core, now) => Assert.Equal(3ul, core.Propose(now, EntryType.Command, new byte[1])));
        // The entry is replicated but not yet durable on the leader.
        fixture.Accept("b");
        fixture.Accept("c");
        Assert.Equal(2ul, fixture.Core.CommitIndex);
        fixture.CompleteWrites();
        Assert.Equal(3ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void Entries_of_earlier_terms_commit_only_with_an_entry_of_the_current_term()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Respond("b", r => r.LastIndex == 1 ? Accepted : null);
        fixture.Step((core, now) => core.OnAppendResponse(now, "b", new AppendRequest(2, "a:8300", 0, 0, [], 1, 0), Accepted));
        Assert.Equal(0ul, fixture.Core.CommitIndex);
        fixture.Accept("b");
        Assert.Equal(2ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void Non_voters_never_count_towards_the_quorum()
    {
        CoreFixture fixture = CoreFixture.Leader("b", "c");
        fixture.Accept("b");
        fixture.Step((core, now) => core.ChangeConfiguration(
            now, new ConfigurationChange(ConfigurationChangeKind.AddNonVoter, "d", "d:8300"), out _, out _));
        fixture.CompleteWrites();
        fixture.Accept("d");
        Assert.Equal(2ul, fixture.Core.CommitIndex);
        fixture.Accept("b");
        Assert.Equal(3ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void A_rejected_append_is_retried_from_the_peers_last_index()
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), 1, 1, 1, 1, 1, 1));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("b");
        fixture.Respond("b", r => r.Heartbeat ? null : new AppendResponse(2, LastLog: 2, Success: false, NoRetryBackoff: true));
        AppendRequest retry = Assert.IsType<AppendRequest>(fixture.Sent.Last(s => s.Peer == "b").Request);
        Assert.Equal((2ul, 1ul, 4), (retry.PrevIndex, retry.PrevTerm, retry.Count));
    }

    [Fact]
    public void A_failing_peer_is_retried_with_exponential_backoff()
    {
        Assert.Equal(
            [10, 10, 20, 40, 80],
            new[] { 1, 2, 3, 4, 5 }.Select(n => Peer.Backoff(n).TotalMilliseconds));
        Assert.Equal(TimeSpan.FromMilliseconds(10240), Peer.Backoff(12));
        Assert.Equal(TimeSpan.FromMilliseconds(10240), Peer.Backoff(99));
    }

    [Fact]
    public void Retry_that_fails_within_the_same_clock_tick_gets_a_new_backoff()
    {
        TimeSpan now = TimeSpan.FromSeconds(1);
        var peer = new Peer(new RaftServer(Suffrage.Voter, "b", "b"), nextIndex: 1, now);
        peer.Fail(now, sentAt: now);
        peer.Fail(now, sentAt: now);
        Assert.Equal(1, peer.Failures);

        peer.Wake(now);
        peer.Fail(now, sentAt: now);

        Assert.Equal(now + Peer.Backoff(2), peer.PausedUntil);
    }

    [Fact]
    public void Appends_are_pipelined_only_after_the_first_success()
    {
        CoreFixture fixture = CoreFixture.Leader();
        for (int i = 0; i < 3; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Assert.Single(fixture.Sent, s => s.Peer == "b" && s.Request is AppendRequest { Heartbeat: false });
        fixture.Accept("b");
        for (int i = 0; i < 3; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Assert.True(fixture.Sent.Count(s => s.Peer == "b" && s.Request is AppendRequest { Heartbeat: false }) >= 3);
    }

    [Fact]
    public void A_peer_that_needs_compacted_entries_gets_the_snapshot()
    {
        RecoveredState state = CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), 1, 1, 1, 1) with
        {
            SnapshotIndex = 3,
            SnapshotTerm = 1,
            FirstIndex = 4,
            SnapshotConfiguration = new(CoreFixture.Cluster("a", "b", "c"), 1),
        };
        CoreFixture fixture = new(state);
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("b");
        fixture.Respond("b", r => r.Heartbeat ? null : new AppendResponse(2, LastLog: 0, Success: false, NoRetryBackoff: true));
        InstallSnapshotRequest snapshot = Assert.IsType<InstallSnapshotRequest>(fixture.Sent.Last(s => s.Peer == "b").Request);
        Assert.Equal((3ul, 1ul, 1ul), (snapshot.LastLogIndex, snapshot.LastLogTerm, snapshot.Configuration.Index));
        fixture.Step((core, now) => core.OnSnapshotResponse(now, "b", snapshot, new InstallSnapshotResponse(2, Success: true)));
        AppendRequest next = Assert.IsType<AppendRequest>(fixture.Sent.Last(s => s.Peer == "b").Request);
        Assert.Equal(3ul, next.PrevIndex);
    }

    [Fact]
    public void A_leader_that_reaches_no_quorum_steps_down_when_its_lease_ends()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.FromMilliseconds(499));
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        fixture.Elapse(TimeSpan.FromMilliseconds(12));
        Assert.Equal((RaftRole.Follower, 2ul), (fixture.Core.Role, fixture.Core.Term));
    }

    [Theory]
    [InlineData(800, true, RaftRole.Leader)]
    [InlineData(600, false, RaftRole.Follower)]
    public void A_paused_leader_keeps_its_lease_only_if_a_quorum_responds_afterwards(int pauseMs, bool responds, RaftRole expected)
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");

        fixture.Pause(TimeSpan.FromMilliseconds(pauseMs));
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        if (responds) fixture.Accept("b");
        fixture.Elapse(TimeSpan.FromMilliseconds(270));

        Assert.Equal(expected, fixture.Core.Role);
    }

    [Fact]
    public void A_leader_steps_down_after_a_pause_in_which_another_may_have_been_elected()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");

        fixture.Pause(CoreFixture.Timings.Heartbeat + TimeSpan.FromMilliseconds(10));

        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
    }

    [Fact]
    public void Contact_with_a_quorum_keeps_the_lease()
    {
        CoreFixture fixture = CoreFixture.Leader();
        for (int i = 0; i < 30; i++)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(100));
            fixture.Accept("b");
        }

        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
    }

    [Fact]
    public void Verification_needs_acks_of_heartbeats_sent_after_the_request()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        ulong round = 0;
        fixture.Step((core, now) => round = core.VerifyLeader(now));
        // The in-flight heartbeat was sent before the verify request.
        fixture.Accept("b");
        Assert.True(fixture.Core.VerifiedRound < round);
        // Its response triggered the next heartbeat, which carries the verification round.
        fixture.Accept("b");
        Assert.Equal(round, fixture.Core.VerifiedRound);
    }

    [Fact]
    public void One_round_completes_all_earlier_verify_requests()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");
        fixture.Accept("c");
        ulong last = 0;
        for (int i = 0; i < 5; i++) fixture.Step((core, now) => last = core.VerifyLeader(now));
        int beats = fixture.Sent.Count(s => s.Request is AppendRequest { Heartbeat: true });
        Assert.Equal(2, beats);
        fixture.Accept("b");
        fixture.Accept("b");
        Assert.Equal(last, fixture.Core.VerifiedRound);
    }

    [Fact]
    public void Only_one_verification_round_is_in_flight()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");
        ulong first = 0;
        ulong second = 0;
        fixture.Step((core, now) => first = core.VerifyLeader(now));
        fixture.Step((core, now) => second = core.VerifyLeader(now));
        // Peer c acknowledges a heartbeat that predates both requests, and is then sent one for the round in flight.
        fixture.Accept("c");
        Assert.Equal(
            [first, first], fixture.Sent.Select(s => s.Request).OfType<AppendRequest>().Where(r => r.Heartbeat).Select(r => r.Round));
        fixture.Accept("c");
        Assert.Equal(first, fixture.Core.VerifiedRound);
        fixture.Accept("c");
        Assert.Equal(second, fixture.Core.VerifiedRound);
    }

    [Fact]
    public void Verify_requests_complete_when_the_last_peer_is_removed()
    {
        CoreFixture fixture = LeaderWithOnePeer();
        ulong round = 0;
        for (int i = 0; i < 2; i++) fixture.Step((core, now) => round = core.VerifyLeader(now));
        Assert.Equal(0ul, fixture.Core.VerifiedRound);

        Assert.Equal(ChangeOutcome.Appended, Change(fixture, ConfigurationChangeKind.Remove, "b"));

        Assert.Equal(round, fixture.Core.VerifiedRound);
    }

    [Fact]
    public void Slower_peer_is_skipped_in_verify_rounds_until_the_faster_one_stalls()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");
        fixture.Accept("c");
        fixture.Step((core, now) => core.VerifyLeader(now));
        fixture.Accept("b");
        fixture.Accept("c");
        ulong round = 0;
        fixture.Step((core, now) => round = core.VerifyLeader(now));
        Assert.Single(fixture.Sent, s => s.Request is AppendRequest { Heartbeat: true });
        fixture.Elapse(TimeSpan.FromMilliseconds(5));
        fixture.Accept("c");
        Assert.Equal(round, fixture.Core.VerifiedRound);
    }

    [Fact]
    public void Failing_peer_is_not_sent_a_heartbeat_for_each_read()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");
        (string, RaftRequest Request) lost = fixture.Sent.Single(s => s is ("c", AppendRequest { Heartbeat: true }));
        fixture.Sent.Remove(lost);
        fixture.Step((core, now) => core.OnRequestFailed(now, "c", lost.Request));
        ulong round = 0;
        fixture.Step((core, now) => round = core.VerifyLeader(now));
        Assert.Equal("b", Assert.Single(fixture.Sent, s => s.Request is AppendRequest { Heartbeat: true }).Peer);
        fixture.Accept("b");
        Assert.Equal(round, fixture.Core.VerifiedRound);
    }

    [Fact]
    public void A_rejected_heartbeat_while_verifying_ends_leadership()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("b");
        fixture.Step((core, now) => core.VerifyLeader(now));
        fixture.Respond("b", r => r.Heartbeat ? new AppendResponse(2, 0, Success: false) : null);
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
    }

    [Fact]
    public void A_leader_with_peers_whose_write_fails_steps_down()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        fixture.FailWrites();
        Assert.Equal((RaftRole.Follower, 2ul), (fixture.Core.Role, fixture.Core.LastIndex));
    }

    [Fact]
    public void A_leader_that_loses_the_removal_of_its_last_peer_with_a_failed_write_steps_down()
    {
        CoreFixture fixture = LeaderWithOnePeer();
        // The peer has this entry, and would mistake a different entry with the same index and term for it.
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        fixture.Accept("b");
        Assert.Equal(ChangeOutcome.Appended, Change(fixture, ConfigurationChangeKind.Remove, "b"));

        fixture.FailWrites();

        Assert.Equal((RaftRole.Follower, 3ul), (fixture.Core.Role, fixture.Core.LastIndex));
    }

    [Fact]
    public void Configuration_changes_are_serialized_and_wait_for_the_terms_first_commit()
    {
        CoreFixture fixture = CoreFixture.Leader();
        Assert.Equal(ChangeOutcome.Wait, Change(fixture, ConfigurationChangeKind.Remove, "c"));
        fixture.Accept("b");
        Assert.Equal(ChangeOutcome.Appended, Change(fixture, ConfigurationChangeKind.Remove, "c"));
        Assert.Equal(ChangeOutcome.Wait, Change(fixture, ConfigurationChangeKind.Remove, "b"));
        fixture.CompleteWrites();
        // Two voters are left, and both are needed.
        Assert.Equal(2ul, fixture.Core.CommitIndex);
        fixture.Accept("b");
        Assert.Equal((3ul, 3ul), (fixture.Core.CommitIndex, fixture.Core.Committed.Index));
        Assert.Equal(ChangeOutcome.Appended, Change(fixture, ConfigurationChangeKind.Remove, "b"));
        fixture.CompleteWrites();
        Assert.Equal(4ul, fixture.Core.CommitIndex);
        Assert.True(fixture.Core.IsSoleVoter);
    }

    [Fact]
    public void Invalid_configuration_changes_are_rejected()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) =>
        {
            ConfigurationChange late = new(ConfigurationChangeKind.Remove, "c", PreviousIndex: 7);
            Assert.Equal(ChangeOutcome.Rejected, core.ChangeConfiguration(now, late, out _, out string? error));
            Assert.Equal("configuration changed since 7 (latest is 1)", error);
            ConfigurationChange model = new(ConfigurationChangeKind.AddVoter, "d", "b:8300");
            Assert.Equal(ChangeOutcome.Rejected, core.ChangeConfiguration(now, model, out _, out error));
            Assert.Equal("found duplicate address in configuration: b:8300", error);
        });
    }

    [Fact]
    public void A_leader_that_removes_itself_steps_down_when_that_commits()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Accept("c");
        Assert.Equal(ChangeOutcome.Appended, Change(fixture, ConfigurationChangeKind.Remove, "a"));
        fixture.CompleteWrites();
        fixture.Accept("b");
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        fixture.Accept("c");
        Assert.Equal((RaftRole.Follower, 3ul), (fixture.Core.Role, fixture.Core.CommitIndex));
        fixture.Elapse(TimeSpan.FromSeconds(10));
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
    }

    [Theory]
    [InlineData(ConfigurationChangeKind.AddVoter, "d", "a b c (n) d")]
    [InlineData(ConfigurationChangeKind.AddVoter, "n", "a b c n")]
    [InlineData(ConfigurationChangeKind.AddNonVoter, "d", "a b c (n) (d)")]
    [InlineData(ConfigurationChangeKind.AddNonVoter, "b", "a b c (n)")]
    [InlineData(ConfigurationChangeKind.Demote, "b", "a (b) c (n)")]
    [InlineData(ConfigurationChangeKind.Remove, "b", "a c (n)")]
    [InlineData(ConfigurationChangeKind.Remove, "x", "a b c (n)")]
    public void Each_change_kind_produces_the_expected_configuration(ConfigurationChangeKind kind, string id, string expected)
    {
        ClusterConfiguration before = new(
            [.. CoreFixture.Cluster("a", "b", "c").Servers, new RaftServer(Suffrage.NonVoter, "n", "n:8300")]);
        ClusterConfiguration after = ConfigurationRules.Apply(before, new ConfigurationChange(kind, id, $"{id}:8300"));
        string[] names = [.. after.Servers.Select(s => s.Suffrage == Suffrage.Voter ? s.Id : $"({s.Id})")];
        Assert.Equal(expected.Split(' ').Order(), names.Order());
    }

    /// <summary>Creates a leader whose only peer is b.</summary>
    private static CoreFixture LeaderWithOnePeer()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        Assert.Equal(ChangeOutcome.Appended, Change(fixture, ConfigurationChangeKind.Remove, "c"));
        fixture.CompleteWrites();
        fixture.Accept("b");
        return fixture;
    }

    private static ChangeOutcome Change(CoreFixture fixture, ConfigurationChangeKind kind, string id)
    {
        ChangeOutcome outcome = default;
        fixture.Step((core, now) => outcome = core.ChangeConfiguration(now, new ConfigurationChange(kind, id), out _, out _));
        return outcome;
    }
}

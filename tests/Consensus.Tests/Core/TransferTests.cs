using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

public class TransferTests
{
    private static readonly ClusterConfiguration Three = CoreFixture.Cluster("a", "b", "c");

    [Fact]
    public void The_most_up_to_date_voter_gets_TimeoutNow_once_it_has_caught_up_and_the_log_is_committed()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("c");
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Assert.Null(Begin(fixture));
        Assert.True(fixture.Core.IsTransferring);
        Assert.DoesNotContain(fixture.Sent, s => s.Request is TimeoutNowRequest);
        fixture.Accept("c");
        Assert.DoesNotContain(fixture.Sent, s => s.Request is TimeoutNowRequest);
        fixture.CompleteWrites();
        Assert.Equal(("c", new TimeoutNowRequest(2)), Assert.Single(fixture.Sent, s => s.Request is TimeoutNowRequest));
        // A response with the next term, from any peer, ends the transfer.
        fixture.Respond("c", r => new AppendResponse(3, 3, Success: false));
        fixture.Elapse(TimeSpan.FromMilliseconds(200));
        fixture.Respond("c", r => new AppendResponse(3, 3, Success: false));
        Assert.Equal((RaftRole.Follower, false), (fixture.Core.Role, fixture.Core.IsTransferring));
    }

    [Fact]
    public void Appends_are_rejected_during_a_transfer_and_resume_after_it_fails()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        Assert.Null(Begin(fixture, "b"));
        ulong last = fixture.Core.LastIndex;
        fixture.Step((core, now) =>
        {
            Assert.Equal(0ul, core.Propose(now, EntryType.Command, new byte[1]));
            ConfigurationChange change = new(ConfigurationChangeKind.Remove, "c");
            Assert.Equal(ChangeOutcome.Rejected, core.ChangeConfiguration(now, change, out _, out string? error));
            Assert.Equal(RaftErrors.TransferInProgress, error);
            Assert.Equal(RaftErrors.TransferInProgress, core.CanRestore());
            Assert.Equal(RaftErrors.TransferInProgress, core.TransferLeadership(now, "c"));
        });
        Assert.Equal(last, fixture.Core.LastIndex);
        for (int i = 0; i < 11; i++)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(100));
            fixture.Accept("b");
        }

        Assert.Equal((RaftRole.Leader, false), (fixture.Core.Role, fixture.Core.IsTransferring));
        Assert.Equal("leadership transfer timeout", fixture.Core.TransferError);
        fixture.Step((core, now) => Assert.NotEqual(0ul, core.Propose(now, EntryType.Command, new byte[1])));
    }

    [Fact]
    public void A_target_that_cannot_be_reached_ends_the_attempt()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        Assert.Null(Begin(fixture, "b"));
        fixture.Step((core, now) => core.OnRequestFailed(now, "b", new TimeoutNowRequest(2)));
        Assert.Equal((false, "failed to make TimeoutNow RPC to b"), (fixture.Core.IsTransferring, fixture.Core.TransferError));
    }

    [Fact]
    public void Invalid_targets_are_rejected()
    {
        ClusterConfiguration servers = new([.. Three.Servers, new RaftServer(Suffrage.NonVoter, "n", "n:8300")]);
        CoreFixture fixture = new(CoreFixture.Holding(servers, 1));
        Assert.Equal(RaftErrors.NotLeader, Begin(fixture));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("b");
        Assert.Equal("cannot transfer leadership to itself", Begin(fixture, "a"));
        Assert.Equal("cannot find replication state for x", Begin(fixture, "x"));
        Assert.Equal(RaftErrors.NotVoter, Begin(fixture, "n"));
        CoreFixture alone = new(CoreFixture.Holding(CoreFixture.Cluster("a"), 1));
        alone.CompleteWrites();
        Assert.Equal("cannot find peer", Begin(alone));
    }

    [Fact]
    public void TimeoutNow_starts_an_election_despite_a_live_leader()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Append(CoreFixture.Heartbeat(1));
        fixture.Step((core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(0), fixture));
        Assert.IsType<TimeoutNowResponse>(fixture.Replies[^1]);
        fixture.CompleteWrites();
        Assert.Contains(("c", new VoteRequest(2, "a:8300", 1, 1, LeadershipTransfer: true)), fixture.Sent);
        fixture.Vote("b", granted: false);
        // The next election is a regular one, without the transfer flag.
        fixture.Stand();
        fixture.CompleteWrites();
        Assert.Equal(new VoteRequest(3, "a:8300", 1, 1), fixture.Sent.Last(s => s.Request is VoteRequest).Request);
    }

    [Fact]
    public void TimeoutNow_is_ignored_by_a_non_voter_or_during_a_snapshot_install()
    {
        ClusterConfiguration servers = new([new RaftServer(Suffrage.NonVoter, "a", "a:8300"), .. CoreFixture.Cluster("b", "c").Servers]);
        CoreFixture fixture = new(CoreFixture.Holding(servers, 1));
        fixture.Step((core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(0), fixture));
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        CoreFixture receiving = new(CoreFixture.Holding(Three, 1));
        InstallSnapshotRequest snapshot = new(1, "b:8300", 10, 1, new ConfigurationPoint(Three, 1));
        receiving.Step((core, now) => core.OnSnapshotRequest(now, snapshot, receiving));
        receiving.Step((core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(0), receiving));
        Assert.Equal(RaftRole.Follower, receiving.Core.Role);
        // The server does not campaign when it loses its leader either: the snapshot install is cancelled first.
        receiving.Elapse(TimeSpan.FromSeconds(5));
        Assert.True(receiving.InstallCancelled);
        Assert.DoesNotContain(receiving.Sent, s => s.Request is PreVoteRequest);
        receiving.Step((core, now) => core.OnSnapshotInstalled(now, receiving.Install!, success: false));
        receiving.Elapse(TimeSpan.FromSeconds(2));
        Assert.Contains(receiving.Sent, s => s.Request is PreVoteRequest);
    }

    [Fact]
    public void A_leader_whose_disk_hangs_transfers_leadership()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Hear(fixture, 900, "b", "c");
        Assert.DoesNotContain(fixture.Sent, s => s.Request is TimeoutNowRequest);
        Hear(fixture, 200, "b", "c");
        Assert.Contains(fixture.Sent, s => s.Request is TimeoutNowRequest);
        // No peer took over: the leader steps down, and does not campaign while the write is in flight.
        Hear(fixture, 1100, "b", "c");
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        int sent = fixture.Sent.Count;
        fixture.Elapse(TimeSpan.FromSeconds(30));
        Assert.Equal(sent, fixture.Sent.Count);
        Assert.False(fixture.RequestPreVoteWithoutDisk(new PreVoteRequest(3, "b:8300", 9, 2)).Granted);
        fixture.Step((core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(0), fixture));
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        fixture.CompleteWrites();
        fixture.Elapse(TimeSpan.FromSeconds(2));
        Assert.Contains(fixture.Sent, s => s.Request is PreVoteRequest);
    }

    [Fact]
    public void A_large_write_is_not_mistaken_for_a_hung_disk()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        // At 16 MiB/s, these writes take two seconds and one second.
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[32 << 20]));
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[16 << 20]));
        Hear(fixture, 2900, "b", "c");
        Assert.DoesNotContain(fixture.Sent, s => s.Request is TimeoutNowRequest);
        Hear(fixture, 200, "b", "c");
        Assert.Contains(fixture.Sent, s => s.Request is TimeoutNowRequest);
    }

    [Fact]
    public void A_leader_whose_disk_hangs_on_a_configuration_steps_down()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.ChangeConfiguration(now, new(ConfigurationChangeKind.Demote, "c"), out _, out _));
        Hear(fixture, 9900, "b", "c");
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        Hear(fixture, 300, "b", "c");
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
    }

    [Fact]
    public void A_leader_whose_disk_hangs_transfers_leadership_when_the_missing_voter_returns()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Accept("c");
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Hear(fixture, 20_000, "b");
        Assert.Equal((RaftRole.Leader, false), (fixture.Core.Role, fixture.Core.IsTransferring));
        Hear(fixture, 500, "b", "c");
        Assert.Contains(fixture.Sent, s => s.Request is TimeoutNowRequest);
    }

    [Fact]
    public void A_sole_voter_stays_leader_when_its_disk_hangs()
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a"), 1));
        fixture.CompleteWrites();
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        fixture.Elapse(TimeSpan.FromSeconds(30));
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
    }

    private static void Hear(CoreFixture fixture, int milliseconds, params string[] peers)
    {
        for (int i = 0; i < milliseconds; i += 50)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(50));
            foreach (string peer in peers) fixture.Accept(peer);
        }
    }

    private static string? Begin(CoreFixture fixture, string? id = null)
    {
        string? error = null;
        fixture.Step((core, now) => error = core.TransferLeadership(now, id));
        return error;
    }
}

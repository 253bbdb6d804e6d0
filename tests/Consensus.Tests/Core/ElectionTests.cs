using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

public class ElectionTests
{
    private static readonly ClusterConfiguration Three = CoreFixture.Cluster("a", "b", "c");

    [Fact]
    public void A_sole_voter_campaigns_immediately_and_wins_when_its_vote_is_durable()
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a"), 1));
        Assert.Equal(RaftRole.Candidate, fixture.Core.Role);
        Assert.Equal([new HardState(2, 2, "a:8300")], fixture.HardStates);
        fixture.CompleteWrites();
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        Assert.Equal([1ul, 2ul], fixture.Applied);
    }

    [Fact]
    public void A_follower_pre_votes_after_one_to_two_heartbeat_timeouts_and_campaigns_if_granted()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Elapse(TimeSpan.FromMilliseconds(999));
        Assert.Empty(fixture.Sent);
        fixture.Elapse(TimeSpan.FromMilliseconds(1001));
        Assert.Contains(("b", new PreVoteRequest(2, "a:8300", 1, 1)), fixture.Sent);
        Assert.Equal((RaftRole.Follower, 1ul), (fixture.Core.Role, fixture.Core.Term));
        fixture.Stand();
        Assert.Equal((RaftRole.Candidate, 2ul), (fixture.Core.Role, fixture.Core.Term));
    }

    [Fact]
    public void Votes_are_requested_only_after_the_self_vote_is_durable()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Stand();
        Assert.Empty(fixture.Sent);
        fixture.CompleteWrites();
        Assert.Equal(["b", "c"], fixture.Sent.Select(s => s.Peer));
        Assert.Equal(new VoteRequest(2, "a:8300", 1, 1), fixture.Sent[0].Request);
    }

    [Fact]
    public void Heartbeats_keep_a_follower_from_campaigning()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        for (int i = 0; i < 10; i++)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(900));
            fixture.Append(CoreFixture.Heartbeat(1));
        }

        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        Assert.Equal("b:8300", fixture.Core.Leader);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_non_voter_never_campaigns(bool configured, bool nonVoter)
    {
        RaftServer[] self = nonVoter ? [new RaftServer(Suffrage.NonVoter, "a", "a:8300")] : [];
        ClusterConfiguration others = new([.. CoreFixture.Cluster("b", "c").Servers, .. self]);
        CoreFixture fixture = new(configured ? CoreFixture.Holding(others, 1) : null);
        fixture.Elapse(TimeSpan.FromSeconds(20));
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        Assert.Empty(fixture.HardStates);
    }

    [Fact]
    public void An_undecided_election_is_retried_in_the_next_term()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("b", granted: false);
        fixture.Stand();
        Assert.Equal(3ul, fixture.Core.Term);
        Assert.Equal(RaftRole.Candidate, fixture.Core.Role);
    }

    [Fact]
    public void A_quorum_elects_and_votes_from_non_voters_or_other_terms_are_ignored()
    {
        ClusterConfiguration five = new([
            .. CoreFixture.Cluster("a", "b", "c").Servers, new RaftServer(Suffrage.NonVoter, "d", "d:8300")]);
        CoreFixture fixture = new(CoreFixture.Holding(five, 1));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("d");
        Assert.Equal(RaftRole.Candidate, fixture.Core.Role);
        fixture.Step((core, now) => core.OnVoteResponse(
            now, "b", new VoteRequest(1, "a:8300", 1, 1), new VoteResponse(1, Granted: true)));
        Assert.Equal(RaftRole.Candidate, fixture.Core.Role);
        fixture.Vote("b");
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        Assert.Equal("a:8300", fixture.Core.Leader);
    }

    [Fact]
    public void A_higher_term_in_a_response_ends_the_candidacy()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Stand();
        fixture.CompleteWrites();
        VoteRequest request = (VoteRequest)fixture.Sent[0].Request;
        fixture.Step((core, now) => core.OnVoteResponse(now, "b", request, new VoteResponse(9, Granted: false)));
        Assert.Equal((RaftRole.Follower, 9ul), (fixture.Core.Role, fixture.Core.Term));
        Assert.Equal(new HardState(9, 2, "a:8300"), fixture.HardStates[^1]);
    }

    [Theory]
    [InlineData(5, 2, 3, true)] // higher term, equal log
    [InlineData(5, 2, 9, true)] // longer log
    [InlineData(5, 3, 1, true)] // higher last term
    [InlineData(5, 2, 2, false)] // shorter log
    [InlineData(5, 1, 9, false)] // lower last term
    [InlineData(1, 2, 3, false)] // stale term
    public void A_vote_is_granted_by_term_and_log(ulong term, ulong lastTerm, ulong lastIndex, bool granted)
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 2));
        VoteResponse response = fixture.RequestVote(new VoteRequest(term, "b:8300", lastIndex, lastTerm));
        Assert.Equal(granted, response.Granted);
        Assert.Equal(Math.Max(2, term), response.Term);
        if (granted) Assert.Equal(new HardState(term, term, "b:8300"), fixture.HardStates[^1]);
    }

    [Fact]
    public void One_vote_per_term_granted_again_to_the_same_candidate_only()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        Assert.True(fixture.RequestVote(new VoteRequest(5, "b:8300", 1, 1)).Granted);
        Assert.False(fixture.RequestVote(new VoteRequest(5, "c:8300", 1, 1)).Granted);
        Assert.True(fixture.RequestVote(new VoteRequest(5, "b:8300", 1, 1)).Granted);
        Assert.True(fixture.RequestVote(new VoteRequest(6, "c:8300", 1, 1)).Granted);
    }

    [Fact]
    public void Vote_is_not_repeated_for_a_candidate_that_has_lost_its_log()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        Assert.True(fixture.RequestVote(new VoteRequest(5, "b:8300", 1, 1)).Granted);
        Assert.False(fixture.RequestVote(new VoteRequest(5, "b:8300", 0, 0)).Granted);
    }

    [Fact]
    public void A_vote_is_granted_only_when_durable_and_denied_if_the_write_fails()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Step((core, now) => core.OnVoteRequest(now, new VoteRequest(5, "b:8300", 1, 1), fixture));
        Assert.Empty(fixture.Replies);
        fixture.FailWrites();
        Assert.Equal(new VoteResponse(5, Granted: false), Assert.Single(fixture.Replies));
        // The vote still counts as cast, because another write may have persisted it.
        Assert.False(fixture.RequestVote(new VoteRequest(5, "c:8300", 1, 1)).Granted);
    }

    [Fact]
    public void With_a_leader_votes_are_denied_and_the_term_stays()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Append(CoreFixture.Heartbeat(1));
        Assert.Equal(new VoteResponse(1, Granted: false), fixture.RequestVote(new VoteRequest(9, "c:8300", 5, 5)));
        Assert.Equal(1ul, fixture.Core.Term);
        // Requests for a leadership transfer, or from the leader itself, are exempt.
        Assert.True(fixture.RequestVote(new VoteRequest(9, "c:8300", 5, 5, LeadershipTransfer: true)).Granted);
    }

    [Fact]
    public void A_leader_denies_others_its_vote_without_a_change_of_term()
    {
        CoreFixture fixture = CoreFixture.Leader();
        Assert.Equal(new VoteResponse(2, Granted: false), fixture.RequestVote(new VoteRequest(9, "c:8300", 5, 5)));
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
    }

    [Fact]
    public void Bootstrapping_writes_term_one_and_the_configuration_and_runs_once()
    {
        CoreFixture fixture = new();
        fixture.Step((core, now) => Assert.True(core.TryBootstrap(now, Three)));
        LogEntry entry = Assert.Single(fixture.Written);
        Assert.Equal((1ul, 1ul, EntryType.Configuration, default), (entry.Index, entry.Term, entry.Type, entry.AppendedAt));
        Assert.Equal(new HardState(1, 0, ""), fixture.HardStates[^1]);
        Assert.Equal((1ul, 0ul), (fixture.Core.Latest.Index, fixture.Core.Committed.Index));
        fixture.Step((core, now) => Assert.False(core.TryBootstrap(now, Three)));
    }
}

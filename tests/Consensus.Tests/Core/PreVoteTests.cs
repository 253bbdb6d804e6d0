using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

public class PreVoteTests
{
    private static readonly ClusterConfiguration Three = CoreFixture.Cluster("a", "b", "c");

    [Fact]
    public void Without_a_quorum_the_term_is_unchanged_and_nothing_is_written()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Elapse(TimeSpan.FromSeconds(60));
        Assert.Equal((RaftRole.Follower, 1ul), (fixture.Core.Role, fixture.Core.Term));
        Assert.Empty(fixture.HardStates);
        Assert.All(fixture.Sent, s => Assert.Equal(new PreVoteRequest(2, "a:8300", 1, 1), s.Request));
        Assert.InRange(fixture.Sent.Count, 2 * 60, 2 * 60 * 4);
    }

    [Fact]
    public void An_early_campaign_retries_quickly_for_one_heartbeat_timeout()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1), campaignsEarly: true);
        for (int round = 0; round < 7; round++)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(round == 0 ? 99 : 149));
            Assert.Equal(2 * round, fixture.Sent.Count);
            fixture.Elapse(TimeSpan.FromMilliseconds(1));
            Assert.Equal(2 * (round + 1), fixture.Sent.Count);
        }

        fixture.Sent.Clear();
        fixture.Elapse(TimeSpan.FromSeconds(60));
        Assert.InRange(fixture.Sent.Count, 2 * 60, 2 * 60 * 4);
        Assert.Empty(fixture.HardStates);
    }

    [Fact]
    public void An_early_campaign_yields_to_a_leader()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1), campaignsEarly: true);
        fixture.Append(CoreFixture.Heartbeat(1));
        fixture.Elapse(CoreFixture.Timings.Heartbeat - TimeSpan.FromMilliseconds(1));
        Assert.Empty(fixture.Sent);
    }

    [Fact]
    public void Denials_and_responses_to_older_pre_votes_do_not_count()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Elapse(TimeSpan.FromSeconds(2));
        PreVoteRequest question = Assert.IsType<PreVoteRequest>(fixture.Sent[0].Request);
        fixture.Step((core, now) => core.OnPreVoteResponse(now, "b", question, new PreVoteResponse(1, Granted: false)));
        fixture.Step((core, now) => core.OnPreVoteResponse(now, "b", question with { Term = 1 }, new PreVoteResponse(1, Granted: true)));
        fixture.Step((core, now) => core.OnPreVoteResponse(now, "x", question, new PreVoteResponse(1, Granted: true)));
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        // A heartbeat from a leader cancels the pre-vote.
        fixture.Append(CoreFixture.Heartbeat(1));
        fixture.Step((core, now) => core.OnPreVoteResponse(now, "b", question, new PreVoteResponse(1, Granted: true)));
        Assert.Equal((RaftRole.Follower, "b:8300"), (fixture.Core.Role, fixture.Core.Leader));
    }

    [Fact]
    public void A_peer_without_pre_vote_support_counts_as_granting()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 5));
        fixture.Elapse(TimeSpan.FromSeconds(2));
        PreVoteRequest question = Assert.IsType<PreVoteRequest>(fixture.Sent[0].Request);
        fixture.Step((core, now) => core.OnPreVoteResponse(now, "b", question, new PreVoteResponse(0, Granted: true)));
        Assert.Equal((RaftRole.Candidate, 6ul), (fixture.Core.Role, fixture.Core.Term));
    }

    [Fact]
    public void The_next_pre_vote_exceeds_a_higher_term_seen_in_a_response()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Elapse(TimeSpan.FromSeconds(2));
        PreVoteRequest question = Assert.IsType<PreVoteRequest>(fixture.Sent[0].Request);
        fixture.Step((core, now) => core.OnPreVoteResponse(now, "b", question, new PreVoteResponse(7, Granted: false)));
        Assert.Equal((RaftRole.Follower, 7ul), (fixture.Core.Role, fixture.Core.Term));
        fixture.CompleteWrites();
        fixture.Elapse(TimeSpan.FromSeconds(2));
        Assert.Equal(8ul, fixture.Sent[^1].Request.Term);
    }

    [Theory]
    [InlineData(3, 3, 2, true)] // equal log
    [InlineData(3, 9, 2, true)]
    [InlineData(3, 2, 2, false)] // shorter log
    [InlineData(3, 9, 1, false)] // lower last term
    [InlineData(1, 9, 9, false)] // a term of the past
    public void A_pre_vote_is_decided_like_a_vote_and_changes_no_state(ulong term, ulong lastIndex, ulong lastTerm, bool granted)
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 2));
        Assert.Equal(new PreVoteResponse(2, granted), fixture.RequestPreVote(new PreVoteRequest(term, "b:8300", lastIndex, lastTerm)));
        Assert.Empty(fixture.HardStates);
        Assert.Equal(2ul, fixture.Core.Term);
        // A granted pre-vote is not binding.
        Assert.Equal(granted, fixture.RequestPreVote(new PreVoteRequest(term, "c:8300", lastIndex, lastTerm)).Granted);
    }

    [Fact]
    public void A_follower_with_a_leader_denies_until_the_heartbeat_timeout()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Append(CoreFixture.Heartbeat(1));
        fixture.Elapse(TimeSpan.FromMilliseconds(900));
        Assert.False(fixture.RequestPreVote(new PreVoteRequest(2, "c:8300", 1, 1)).Granted);
        Assert.False(fixture.RequestVote(new VoteRequest(2, "c:8300", 1, 1)).Granted);
        Assert.Equal(1ul, fixture.Core.Term);
        fixture.Elapse(TimeSpan.FromMilliseconds(100));
        Assert.True(fixture.RequestPreVote(new PreVoteRequest(2, "c:8300", 1, 1)).Granted);
        // The real vote follows the same rule; otherwise the pre-vote would be meaningless.
        Assert.True(fixture.RequestVote(new VoteRequest(2, "c:8300", 1, 1)).Granted);
    }

    [Fact]
    public void A_leader_denies_a_pre_vote_and_immediately_heartbeats_the_sender()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Elapse(TimeSpan.Zero);
        fixture.Accept("c");
        for (int i = 0; i < 8; i++) FailHeartbeats(fixture, "b");
        Assert.DoesNotContain(fixture.Sent, s => s.Peer == "b" && s.Request is AppendRequest { Heartbeat: true });
        Assert.False(fixture.RequestPreVote(new PreVoteRequest(3, "b:8300", 9, 2)).Granted);
        fixture.Elapse(TimeSpan.Zero);
        Assert.Contains(fixture.Sent, s => s.Peer == "b" && s.Request is AppendRequest { Heartbeat: true });
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
    }

    [Fact]
    public void Heartbeat_backoff_stays_below_the_peers_heartbeat_timeout()
    {
        CoreFixture fixture = CoreFixture.Leader();
        for (int i = 0; i < 100; i++)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(100));
            fixture.Accept("c");
            FailHeartbeats(fixture, "b");
        }

        TimeSpan from = fixture.Now;
        for (int i = 0; i < 20 && !fixture.Sent.Any(s => s.Peer == "b" && s.Request is AppendRequest { Heartbeat: true }); i++)
        {
            fixture.Elapse(TimeSpan.FromMilliseconds(50));
            fixture.Accept("c");
        }

        Assert.True(fixture.Now - from <= TimeSpan.FromMilliseconds(550));
    }

    [Fact]
    public void Only_one_of_two_concurrent_pre_votes_is_granted()
    {
        CoreFixture a = CreatePreCandidate("a");
        CoreFixture b = CreatePreCandidate("b");
        Assert.True(b.RequestPreVote(new PreVoteRequest(2, "a:8300", 1, 1)).Granted);
        Assert.False(a.RequestPreVote(new PreVoteRequest(2, "b:8300", 1, 1)).Granted);
        // If the pre-vote produces no leader, any server may try.
        a.Elapse(TimeSpan.FromMilliseconds(500));
        Assert.True(a.RequestPreVote(new PreVoteRequest(2, "b:8300", 1, 1)).Granted);

        static CoreFixture CreatePreCandidate(string id)
        {
            CoreFixture fixture = new(CoreFixture.Holding(Three, 1), id);
            while (fixture.Sent.Count == 0) fixture.Elapse(TimeSpan.FromMilliseconds(10));
            return fixture;
        }
    }

    [Fact]
    public void A_timed_out_candidate_pre_votes_again_before_incrementing_its_term()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Elapse(TimeSpan.FromSeconds(30));
        Assert.Equal((RaftRole.Candidate, 2ul), (fixture.Core.Role, fixture.Core.Term));
        Assert.Equal(3ul, fixture.Sent[^1].Request.Term);
        fixture.Stand();
        Assert.Equal(3ul, fixture.Core.Term);
    }

    [Fact]
    public void A_sole_voter_skips_the_pre_vote()
    {
        ClusterConfiguration one = new([.. CoreFixture.Cluster("a").Servers, new RaftServer(Suffrage.NonVoter, "b", "b:8300")]);
        CoreFixture fixture = new(CoreFixture.Holding(one, 1));
        fixture.CompleteWrites();
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
    }

    private static void FailHeartbeats(CoreFixture fixture, string peer)
    {
        foreach ((string to, RaftRequest request) in fixture.Sent.Where(s => s.Peer == peer).ToArray())
        {
            fixture.Sent.Remove((to, request));
            fixture.Step((core, now) => core.OnRequestFailed(now, peer, request));
        }
    }
}

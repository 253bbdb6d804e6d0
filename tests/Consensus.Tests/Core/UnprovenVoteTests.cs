using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>The votes of servers that started without data elect no leader that may lack committed entries. The core under test is a.</summary>
public sealed class UnprovenVoteTests
{
    private static readonly ClusterConfiguration Three = CoreFixture.Cluster("a", "b", "c");
    private static readonly RecoveredState Wiped = RecoveredState.Empty with { HardState = new HardState(0, 0, "", IsUnproven: true) };

    /// <summary>The voters, the grants that a gets with "?" for an unproven one, and whether they elect it.</summary>
    public static TheoryData<string, string, bool> Elections => new()
    {
        { "a b", "b?", true },
        { "a b c", "b", true },
        { "a b c", "b?", false },
        { "a b c", "b? c?", true },
        { "a b c d", "b c?", true },
        { "a b c d", "b? c?", false },
        { "a b c d e", "b c?", false },
        { "a b c d e", "b c? d", true },
        { "a b c d e", "b c? d?", false },
        { "a b c d e", "b? c? d? e?", true },
    };

    [Theory]
    [MemberData(nameof(Elections))]
    public void Pre_vote_needs_half_of_the_voters_proven_or_all(string voters, string grants, bool isWon)
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster(voters.Split(' ')), 1, 2));
        fixture.Elapse(TimeSpan.FromSeconds(2));
        Grant(fixture, grants);
        Assert.Equal(isWon ? RaftRole.Candidate : RaftRole.Follower, fixture.Core.Role);
    }

    [Theory]
    [MemberData(nameof(Elections))]
    public void Transfer_needs_half_of_the_voters_proven_or_all(string voters, string grants, bool isWon)
    {
        CoreFixture fixture = BeginTransfer(CoreFixture.Holding(CoreFixture.Cluster(voters.Split(' ')), 1, 2));
        Grant(fixture, grants);
        Assert.Equal(isWon ? RaftRole.Leader : RaftRole.Candidate, fixture.Core.Role);
    }

    [Fact]
    public void Own_vote_is_unproven_until_the_leader_commits()
    {
        CoreFixture fixture = BeginTransfer(Unproven(CoreFixture.Holding(Three, 1, 2)));
        Grant(fixture, "b");
        Assert.Equal(RaftRole.Candidate, fixture.Core.Role);
        Grant(fixture, "c");
        fixture.CompleteWrites();
        Assert.Equal((RaftRole.Leader, true), (fixture.Core.Role, fixture.HardStates[^1].IsUnproven));
        fixture.Accept("b");
        Assert.Equal(new HardState(3, 3, "a:8300"), fixture.HardStates[^1]);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Empty_server_marks_its_votes_unless_the_cluster_is_new(ulong lastTerm, bool isMarked)
    {
        CoreFixture fixture = new(Wiped);
        Assert.Equal(new PreVoteResponse(0, true, isMarked), fixture.RequestPreVote(new PreVoteRequest(3, "b:8300", 9, lastTerm)));
        Assert.Equal(new VoteResponse(3, true, isMarked), fixture.RequestVote(new VoteRequest(3, "b:8300", 9, lastTerm)));
        Assert.Equal(new HardState(3, 3, "b:8300", IsUnproven: true), fixture.HardStates[^1]);
    }

    [Fact]
    public void Wiped_server_that_received_only_the_initial_state_needs_every_vote()
    {
        CoreFixture fixture = BeginTransfer(Unproven(CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c", "d", "e"), 1)));
        Grant(fixture, "b c d");
        Assert.Equal(RaftRole.Candidate, fixture.Core.Role);
        Grant(fixture, "e");
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
    }

    [Fact]
    public void Follower_is_proven_by_a_commit_index_of_the_leaders_term()
    {
        CoreFixture fixture = new(Wiped);
        fixture.Append(CoreFixture.Entries(term: 3, prev: 0, prevTerm: 0, commit: 2, 1, 2));
        fixture.Append(CoreFixture.Entries(term: 3, prev: 2, prevTerm: 2, commit: 4, 3));
        Assert.All(fixture.HardStates, static state => Assert.True(state.IsUnproven));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(term: 3, prev: 3, prevTerm: 3, commit: 4, 3), fixture));
        Assert.True(fixture.Core.HardState.IsUnproven);
        fixture.CompleteWrites();
        Assert.Equal(new HardState(3, 0, ""), fixture.HardStates[^1]);
    }

    [Fact]
    public void Heartbeats_do_not_wait_for_the_record_of_the_proof()
    {
        CoreFixture fixture = new(Unproven(CoreFixture.Holding(Three, 1, 2)));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(term: 2, prev: 2, prevTerm: 2, commit: 2), fixture));
        Assert.True(fixture.Core.HasWriteInFlight);
        AssertReplies();
        fixture.FailWrites();
        AssertReplies();
        fixture.Elapse(RaftCore.WriteRetryInterval);
        AssertReplies();
        Assert.Equal([new HardState(2, 0, ""), new HardState(2, 0, "")], fixture.HardStates);

        void AssertReplies()
        {
            fixture.Replies.Clear();
            fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Heartbeat(2), fixture));
            Assert.Equal([new AppendResponse(2, 2, Success: true)], fixture.Replies);
        }
    }

    [Fact]
    public void Leader_stops_counting_the_entries_that_a_peer_has_lost()
    {
        CoreFixture fixture = CoreFixture.Leader("b", "c", "d", "e");
        fixture.Accept("b");
        fixture.Elapse(TimeSpan.FromMilliseconds(200));
        fixture.Respond("b", static request => new AppendResponse(request.Term, LastLog: 0, request.Heartbeat, NoRetryBackoff: true));
        fixture.Accept("c");
        Assert.Equal(0ul, fixture.Core.CommitIndex);
        fixture.Accept("d");
        Assert.Equal(2ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void Bootstrapped_server_is_proven()
    {
        CoreFixture fixture = new(Wiped);
        fixture.Step(static (core, now) => core.TryBootstrap(now, Three));
        Assert.Equal([new HardState(1, 0, "")], fixture.HardStates);
    }

    private static RecoveredState Unproven(RecoveredState state) => state with { HardState = state.HardState with { IsUnproven = true } };

    /// <summary>A transfer skips the pre-vote.</summary>
    private static CoreFixture BeginTransfer(RecoveredState state)
    {
        CoreFixture fixture = new(state);
        fixture.Step((core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(core.Term), fixture));
        fixture.CompleteWrites();
        return fixture;
    }

    private static void Grant(CoreFixture fixture, string grants)
    {
        RaftRequest request = fixture.Sent[^1].Request;
        foreach (string grant in grants.Split(' '))
        {
            (string voter, bool isUnproven) = (grant[..1], grant.EndsWith('?'));
            RaftResponse response = request is VoteRequest
                ? new VoteResponse(request.Term, true, isUnproven) : new PreVoteResponse(0, true, isUnproven);
            fixture.Step((core, now) => core.OnResponse(now, voter, CoreFixture.Address(voter), request, response));
        }
    }
}

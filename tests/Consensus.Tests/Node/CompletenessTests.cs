using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Node;

/// <summary>The staleness that a follower reports is based on its applied state, not on the last heartbeat.</summary>
public class CompletenessTests
{
    private readonly CoreFixture _fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), 1, 1, 1));
    private readonly StatusPublisher _statusPublisher = new(started: 0, frequency: 1);

    [Fact]
    public void A_restarted_server_is_caught_up_once_it_applies_the_leaders_commit_index()
    {
        _fixture.Append(CoreFixture.Heartbeat(1));
        Assert.NotNull(Published().LastContact);
        Assert.Null(Published().CompleteAt);
        // The leader's commit index is beyond the entries that this request matches.
        _fixture.Append(CoreFixture.Entries(1, 1, 1, 4, 1));
        Assert.Null(_fixture.Core.Witness);
        At(3);
        _fixture.Append(CoreFixture.Entries(1, 3, 1, 4, 1));
        Assert.Equal(new CommitWitness(4, TimeSpan.FromSeconds(3)), _fixture.Core.Witness);
        Apply(3);
        Assert.Null(Published().CompleteAt);
        Apply(4);
        Assert.Equal(3, Published().CompleteAt);
    }

    [Fact]
    public void A_new_leaders_commit_index_is_trusted_only_after_it_commits_in_its_term()
    {
        _fixture.Append(CoreFixture.Entries(2, 3, 1, 2, 2));
        Assert.Null(_fixture.Core.Witness);
        _fixture.Append(CoreFixture.Entries(2, 4, 2, 4));
        Assert.Equal(4UL, _fixture.Core.Witness?.Index);
    }

    [Fact]
    public void A_lagging_state_grows_stale_despite_leader_contact()
    {
        _fixture.Append(CoreFixture.Entries(1, 3, 1, 3));
        Apply(3);
        for (int second = 1; second <= 9; second++)
        {
            At(second);
            ulong last = _fixture.Core.LastIndex;
            _fixture.Append(CoreFixture.Entries(1, last, 1, last + 1, 1));
            Apply(last);
            Assert.Equal(second - 1, Published().CompleteAt);
            Assert.Equal(second, Published().LastContact);
        }

        // Entries arrive faster than they are applied: the time of the awaited index is reported first, then the newest time.
        foreach (int second in (int[])[10, 20, 30])
        {
            At(second);
            ulong last = _fixture.Core.LastIndex;
            _fixture.Append(CoreFixture.Entries(1, last, 1, last + 1, 1));
            Published();
        }

        Apply(_fixture.Core.LastIndex - 1);
        Assert.Equal(9, Published().CompleteAt);
        Apply(_fixture.Core.LastIndex);
        Assert.Equal(30, Published().CompleteAt);
    }

    [Fact]
    public void A_leader_that_steps_down_was_up_to_date_until_then()
    {
        CoreFixture leader = CoreFixture.Leader();
        leader.Accept("b");
        leader.Elapse(TimeSpan.FromSeconds(5));
        Assert.Equal(RaftRole.Follower, leader.Core.Role);
        Assert.Equal(leader.Core.LastLed, leader.Core.Witness?.At);
        // A leader that committed nothing does not know the commit index.
        CoreFixture idle = CoreFixture.Leader();
        idle.Elapse(TimeSpan.FromSeconds(5));
        Assert.Equal((RaftRole.Follower, null), (idle.Core.Role, idle.Core.Witness));
    }

    private void At(int second) => _fixture.Elapse(TimeSpan.FromSeconds(second) - _fixture.Now);

    private void Apply(ulong index)
    {
        _statusPublisher.Publish(_fixture.Core);
        _statusPublisher.PublishApplied(index, term: 1);
    }

    private RaftStatus Published()
    {
        _statusPublisher.Publish(_fixture.Core);
        return _statusPublisher.Status;
    }
}

using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Node;

/// <summary>The staleness that a follower reports is based on its applied state, not on the last heartbeat.</summary>
public class CompletenessTests
{
    private readonly CoreBed _bed = new(CoreBed.Holding(CoreBed.Cluster("a", "b", "c"), 1, 1, 1));
    private readonly StatusBoard _board = new(started: 0, frequency: 1);

    [Fact]
    public void A_restarted_server_is_caught_up_once_it_applies_the_leaders_commit_index()
    {
        _bed.Append(CoreBed.Heartbeat(1));
        Assert.NotNull(Published().LastContact);
        Assert.Null(Published().CompleteAt);
        // The leader's commit index is beyond the entries that this request matches.
        _bed.Append(CoreBed.Entries(1, 1, 1, 4, 1));
        Assert.Null(_bed.Core.Witness);
        At(3);
        _bed.Append(CoreBed.Entries(1, 3, 1, 4, 1));
        Assert.Equal(new CommitWitness(4, TimeSpan.FromSeconds(3)), _bed.Core.Witness);
        Apply(3);
        Assert.Null(Published().CompleteAt);
        Apply(4);
        Assert.Equal(3, Published().CompleteAt);
    }

    [Fact]
    public void A_new_leaders_commit_index_is_trusted_only_after_it_commits_in_its_term()
    {
        _bed.Append(CoreBed.Entries(2, 3, 1, 2, 2));
        Assert.Null(_bed.Core.Witness);
        _bed.Append(CoreBed.Entries(2, 4, 2, 4));
        Assert.Equal(4UL, _bed.Core.Witness?.Index);
    }

    [Fact]
    public void A_lagging_state_grows_stale_despite_leader_contact()
    {
        _bed.Append(CoreBed.Entries(1, 3, 1, 3));
        Apply(3);
        for (int second = 1; second <= 9; second++)
        {
            At(second);
            ulong last = _bed.Core.LastIndex;
            _bed.Append(CoreBed.Entries(1, last, 1, last + 1, 1));
            Apply(last);
            Assert.Equal(second - 1, Published().CompleteAt);
            Assert.Equal(second, Published().LastContact);
        }

        // Entries arrive faster than they are applied: the time of the awaited index is reported first, then the newest time.
        foreach (int second in (int[])[10, 20, 30])
        {
            At(second);
            ulong last = _bed.Core.LastIndex;
            _bed.Append(CoreBed.Entries(1, last, 1, last + 1, 1));
            Published();
        }

        Apply(_bed.Core.LastIndex - 1);
        Assert.Equal(9, Published().CompleteAt);
        Apply(_bed.Core.LastIndex);
        Assert.Equal(30, Published().CompleteAt);
    }

    [Fact]
    public void A_leader_that_steps_down_was_up_to_date_until_then()
    {
        CoreBed leader = CoreBed.Leader();
        leader.Accept("b");
        leader.Elapse(TimeSpan.FromSeconds(5));
        Assert.Equal(RaftRole.Follower, leader.Core.Role);
        Assert.Equal(leader.Core.LastLed, leader.Core.Witness?.At);
        // A leader that committed nothing does not know the commit index.
        CoreBed idle = CoreBed.Leader();
        idle.Elapse(TimeSpan.FromSeconds(5));
        Assert.Equal((RaftRole.Follower, null), (idle.Core.Role, idle.Core.Witness));
    }

    private void At(int second) => _bed.Elapse(TimeSpan.FromSeconds(second) - _bed.Now);

    private void Apply(ulong index)
    {
        _board.Publish(_bed.Core);
        _board.PublishApplied(index);
    }

    private RaftStatus Published()
    {
        _board.Publish(_bed.Core);
        return _board.Status;
    }
}

using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

public class FollowerTests
{
    private static readonly ClusterConfiguration Three = CoreFixture.Cluster("a", "b", "c");

    [Fact]
    public void A_response_reports_the_last_index_from_before_the_request()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1));
        Assert.Equal(new AppendResponse(1, LastLog: 2, Success: true), fixture.Append(CoreFixture.Entries(1, 2, 1, 0, 1, 1)));
        Assert.Equal(4ul, fixture.Core.LastIndex);
    }

    [Fact]
    public void A_stale_leader_is_rejected_and_not_followed()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 3));
        Assert.Equal(new AppendResponse(3, 2, Success: false), fixture.Append(CoreFixture.Entries(2, 2, 3, 0, 2)));
        Assert.Equal("", fixture.Core.Leader);
    }

    [Theory]
    [InlineData(4, 1)] // beyond the end
    [InlineData(2, 9)] // another term
    public void A_previous_entry_mismatch_requests_a_retry_without_backoff(ulong prev, ulong prevTerm)
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1));
        Assert.Equal(
            new AppendResponse(9, 2, Success: false, NoRetryBackoff: true), fixture.Append(CoreFixture.Entries(9, prev, prevTerm, 0, 9)));
        Assert.Equal("b:8300", fixture.Core.Leader);
    }

    [Fact]
    public void Duplicate_entries_are_skipped_and_conflicting_entries_replace_the_tail()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 1, 1));
        fixture.Append(CoreFixture.Entries(1, 1, 1, 0, 1, 1));
        Assert.Empty(fixture.Written);
        fixture.Append(CoreFixture.Entries(2, 2, 1, 0, 2));
        Assert.Equal([(3ul, 2ul)], fixture.Written.Select(e => (e.Index, e.Term)));
        Assert.Equal((3ul, 2ul), (fixture.Core.LastIndex, fixture.Core.LastTerm));
    }

    [Fact]
    public void Stored_entries_are_acknowledged_and_committed_only_when_durable()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(1, 1, 1, 2, 1), fixture));
        Assert.Empty(fixture.Replies);
        Assert.Equal(0ul, fixture.Core.CommitIndex);
        fixture.CompleteWrites();
        Assert.True(Assert.IsType<AppendResponse>(Assert.Single(fixture.Replies)).Success);
        Assert.Equal([1ul, 2ul], fixture.Applied);
    }

    [Fact]
    public void A_heartbeat_is_acknowledged_while_entries_are_being_written()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(1, 1, 1, 2, 1), fixture));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Heartbeat(1), fixture));
        Assert.Equal(new AppendResponse(1, 2, Success: true), Assert.Single(fixture.Replies));
    }

    [Fact]
    public void The_response_in_a_new_term_waits_until_the_term_is_durable()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Heartbeat(7), fixture));
        Assert.Empty(fixture.Replies);
        fixture.CompleteWrites();
        Assert.Equal(new AppendResponse(7, 1, Success: true), Assert.Single(fixture.Replies));
    }

    [Fact]
    public void A_failed_write_rejects_the_append_and_restores_the_old_tail()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 1));
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(2, 1, 1, 0, 2), fixture));
        Assert.Equal((2ul, 2ul), (fixture.Core.LastIndex, fixture.Core.LastTerm));
        fixture.FailWrites();
        Assert.Equal(new AppendResponse(2, 3, Success: false), Assert.Single(fixture.Replies));
        Assert.Equal((3ul, 1ul), (fixture.Core.LastIndex, fixture.Core.LastTerm));
        // The new term was lost with the entries, so the next write persists it.
        Assert.True(fixture.Append(CoreFixture.Entries(2, 1, 1, 0, 2)).Success);
        Assert.Equal(2ul, fixture.HardStates[^1].Term);
    }

    [Fact]
    public void The_commit_index_is_capped_at_the_last_entry_the_request_matched()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 1, 1));
        fixture.Append(CoreFixture.Entries(1, 2, 1, 4));
        Assert.Equal([1ul, 2ul], fixture.Applied);
    }

    [Fact]
    public void Committed_entries_are_never_replaced()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1));
        fixture.Append(CoreFixture.Entries(1, 2, 1, 2));
        Assert.False(fixture.Append(CoreFixture.Entries(5, 1, 1, 2, 5)).Success);
        Assert.Equal(1ul, fixture.Core.LastTerm);
    }

    [Fact]
    public void Non_contiguous_entries_are_rejected()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        AppendRequest request = new(1, "b:8300", 1, 1, [new LogEntry(3, 1, EntryType.Command, new byte[1])], 1, 0);
        Assert.Equal(new AppendResponse(1, 1, Success: false), fixture.Append(request));
        Assert.Empty(fixture.Written);
    }

    [Fact]
    public void A_configuration_takes_effect_when_stored_and_reverts_when_truncated()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1));
        ClusterConfiguration two = CoreFixture.Cluster("a", "b");
        LogEntry entry = new(2, 1, EntryType.Configuration, ConfigurationCodec.Encode(two));
        fixture.Append(new AppendRequest(1, "b:8300", 1, 1, [entry], 1, 0));
        Assert.Equal((2ul, 1ul), (fixture.Core.Latest.Index, fixture.Core.Committed.Index));
        Assert.Equal(two.Servers, fixture.Core.Latest.Configuration.Servers);
        fixture.Append(CoreFixture.Entries(2, 1, 1, 0, 2));
        Assert.Equal((1ul, 1ul), (fixture.Core.Latest.Index, fixture.Core.Committed.Index));
    }

    [Fact]
    public void A_leader_or_candidate_follows_a_leader_of_a_higher_term()
    {
        CoreFixture fixture = CoreFixture.Leader();
        Assert.True(fixture.Append(CoreFixture.Heartbeat(3, "c")).Success);
        Assert.Equal((RaftRole.Follower, "c:8300", 3ul), (fixture.Core.Role, fixture.Core.Leader, fixture.Core.Term));
    }

    [Fact]
    public void Entries_covered_by_the_snapshot_count_as_matching()
    {
        RecoveredState state = CoreFixture.Holding(Three, 1, 1, 1, 1) with { SnapshotIndex = 3, SnapshotTerm = 1, FirstIndex = 4 };
        CoreFixture fixture = new(state);
        Assert.True(fixture.Append(CoreFixture.Entries(1, 1, 1, 5, 1, 1, 1, 1)).Success);
        Assert.Equal([4ul, 5ul], fixture.Applied);
    }

    [Fact]
    public void A_snapshot_replaces_a_log_that_does_not_reach_it()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1));
        ConfigurationPoint configuration = new(CoreFixture.Cluster("a", "b"), 8);
        fixture.Step((core, now) => core.OnSnapshotRequest(now, new InstallSnapshotRequest(2, "b:8300", 10, 2, configuration), fixture));
        Assert.NotNull(fixture.Install);
        // Until the snapshot is installed, entries are rejected but heartbeats are accepted.
        fixture.CompleteWrites();
        Assert.False(fixture.Append(CoreFixture.Entries(2, 2, 1, 0, 2)).Success);
        Assert.True(fixture.Append(CoreFixture.Heartbeat(2)).Success);
        fixture.Step((core, now) => core.OnSnapshotInstalled(now, fixture.Install!, success: true));
        fixture.CompleteWrites();
        Assert.Equal(new InstallSnapshotResponse(2, Success: true), fixture.Replies[^1]);
        Assert.Equal(
            (10ul, 2ul, 10ul, 11ul), (fixture.Core.LastIndex, fixture.Core.LastTerm, fixture.Core.CommitIndex, fixture.Core.FirstIndex));
        Assert.Equal((8ul, 8ul), (fixture.Core.Latest.Index, fixture.Core.Committed.Index));
        Assert.True(fixture.Append(CoreFixture.Entries(2, 10, 2, 11, 2)).Success);
        Assert.Equal([11ul], fixture.Applied);
    }

    [Fact]
    public void The_log_that_a_snapshot_replaces_is_deleted_again_until_that_write_succeeds()
    {
        // New entries would otherwise follow the conflicting entry 3 on the disk, and the next start would discard them with it.
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 1, 1));
        InstallSnapshotRequest request = new(2, "b:8300", 3, 2, new ConfigurationPoint(Three, 1));
        fixture.Step((core, now) => core.OnSnapshotRequest(now, request, fixture));
        fixture.CompleteWrites();
        fixture.Step((core, now) => core.OnSnapshotInstalled(now, fixture.Install!, success: true));
        fixture.FailWrites();
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(2, 3, 2, 3, 2), fixture));
        fixture.FailWrites();
        Assert.True(fixture.Append(CoreFixture.Entries(2, 3, 2, 3, 2)).Success);
        Assert.Equal(3, fixture.LogResets);

        // A later failure must not delete the acknowledged entry 4.
        fixture.Step((core, now) => core.OnAppendRequest(now, CoreFixture.Entries(2, 4, 2, 3, 2), fixture));
        fixture.FailWrites();
        Assert.True(fixture.Append(CoreFixture.Entries(2, 4, 2, 3, 2)).Success);
        Assert.Equal(3, fixture.LogResets);
    }

    [Fact]
    public void A_snapshot_that_matches_the_log_retains_the_later_entries()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Three, 1, 1, 1, 1));
        InstallSnapshotRequest request = new(1, "b:8300", 2, 1, new ConfigurationPoint(Three, 1));
        fixture.Step((core, now) => core.OnSnapshotRequest(now, request, fixture));
        fixture.Step((core, now) => core.OnSnapshotInstalled(now, fixture.Install!, success: true));
        Assert.Equal((4ul, 2ul, 2ul), (fixture.Core.LastIndex, fixture.Core.CommitIndex, fixture.Core.SnapshotIndex));
    }
}

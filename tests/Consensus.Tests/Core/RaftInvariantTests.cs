using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit.Sdk;
using static Consul.Fast.Consensus.Tests.Fakes.CoreFixture;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>Tests that a local bug aborts the process, and that invalid requests from a peer do not.</summary>
public sealed class RaftInvariantTests
{
    [Fact]
    public Task Decreasing_term_aborts() => AssertAbortsAsync("raft term decreased from 2 to 1", static () =>
    {
        CreateLog().SetHardState(new HardState(1, 0, ""));
        return Task.CompletedTask;
    });

    [Fact]
    public Task Truncating_a_committed_entry_aborts() => AssertAbortsAsync("truncated from entry 2, but committed up to 2", static () =>
    {
        RaftLog log = CreateLog();
        log.CommitIndex = 2;
        log.TruncateFrom(2, ConfigurationPoint.None);
        return Task.CompletedTask;
    });

    [Fact]
    public Task Compacting_past_the_snapshot_aborts() => AssertAbortsAsync("up to entry 2, but the snapshot ends at 1", static () =>
    {
        CreateLog().Compact(snapshotIndex: 1, snapshotTerm: 1, firstRetained: 3);
        return Task.CompletedTask;
    });

    [Fact]
    public Task Skipping_an_entry_aborts_although_the_apply_loop_catches_exceptions() =>
        AssertAbortsAsync("raft entry 3 applied after entry 1", static () =>
        {
            var apply = new ApplyLoop(
                new FakeMachine(), new FakeLogStore(), new StatusPublisher(0, 1), new RaftMetrics(NoMetrics.Instance), NullLogger.Instance,
                static _ => { });
            apply.Enqueue([Committed(1), Committed(3)]);
            return apply.RunAsync(static _ => true);
        });

    [Fact]
    public void Request_that_conflicts_with_committed_entries_is_rejected()
    {
        CoreFixture follower = new(Holding(Cluster("a", "b", "c"), 1, 2, 2));
        Assert.True(follower.Append(Entries(term: 2, prev: 3, prevTerm: 2, commit: 3)).Success);
        Assert.False(follower.Append(Entries(term: 3, prev: 1, prevTerm: 1, commit: 3, 3)).Success);
        Assert.Equal((3UL, 3UL), (follower.Core.CommitIndex, follower.Core.LastIndex));
    }

    [Fact]
    public void Lower_term_and_commit_index_from_a_peer_are_ignored()
    {
        CoreFixture follower = new(Holding(Cluster("a", "b", "c"), 1, 2, 2));
        Assert.True(follower.Append(Entries(term: 2, prev: 3, prevTerm: 2, commit: 3)).Success);
        Assert.True(follower.Append(Entries(term: 2, prev: 3, prevTerm: 2, commit: 1)).Success);
        Assert.False(follower.Append(Heartbeat(term: 1)).Success);
        Assert.Equal((2UL, 3UL), (follower.Core.Term, follower.Core.CommitIndex));
    }

    [Fact]
    public void Election_after_the_highest_term_does_not_abort()
    {
        CoreFixture follower = new(Holding(Cluster("a", "b", "c"), 1));
        Assert.True(follower.Append(Heartbeat(ulong.MaxValue)).Success);
        follower.Step(static (core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(ulong.MaxValue), new object()));
        Assert.Equal(RaftRole.Candidate, follower.Core.Role);
    }

    private static RaftLog CreateLog() => new(Holding(Cluster("a"), 1, 2, 2), new RaftOutput());

    private static CommittedEntry Committed(ulong index) => new(index, new LogEntry(index, 1, EntryType.Command, new byte[] { 1 }), null);

    private static async Task AssertAbortsAsync(string message, Func<Task> violate)
    {
        TrueException aborted = await Assert.ThrowsAsync<TrueException>(() => OwnProcess.RunAsync(violate));
        Assert.Contains("invariant violated: raft ", aborted.Message, StringComparison.Ordinal);
        Assert.Contains(message, aborted.Message, StringComparison.Ordinal);
    }
}

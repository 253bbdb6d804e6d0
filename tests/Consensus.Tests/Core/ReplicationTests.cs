using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>Limits on in-flight replication, and backtracking for a peer whose log has diverged.</summary>
public class ReplicationTests
{
    private const int Megabyte = 1 << 20;

    [Fact]
    public void Peers_at_the_same_index_share_one_request()
    {
        CoreFixture fixture = CoreFixture.Leader();
        AppendRequest[] first = [.. fixture.Sent.Select(s => s.Request).OfType<AppendRequest>().Where(r => r.Count == 1)];
        Assert.Equal(2, first.Length);
        Assert.Same(first[0], first[1]);
    }

    [Fact]
    public void A_request_carries_a_megabyte_and_at_least_one_entry()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) =>
        {
            core.Propose(now, EntryType.Command, new byte[Megabyte / 2]);
            core.Propose(now, EntryType.Command, new byte[Megabyte / 4]);
            core.Propose(now, EntryType.Command, new byte[3 * Megabyte]);
            core.Propose(now, EntryType.Command, new byte[1]);
        });
        Assert.Equal([2, 1, 1], Requests(fixture, "b").Select(r => r.Entries!.Count));
    }

    [Fact]
    public void Entries_are_batched_while_three_partial_requests_are_in_flight()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        for (int i = 0; i < 6; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Assert.Equal([1, 1, 1], Requests(fixture, "b").Select(r => r.Count));
        AppendRequest oldest = Requests(fixture, "b")[0];
        fixture.Respond("b", r => r == oldest ? new AppendResponse(2, 0, Success: true) : null);
        Assert.Equal([1, 1, 3], Requests(fixture, "b").Select(r => r.Count));
        // A full batch (four entries here) is sent immediately.
        for (int i = 0; i < 4; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        Assert.Equal([1, 1, 3, 4], Requests(fixture, "b").Select(r => r.Count));
    }

    [Fact]
    public void The_bytes_in_flight_to_a_peer_are_bounded()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        for (int i = 0; i < 20; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[Megabyte]));
        Assert.Equal(8, Requests(fixture, "b").Count);
        // Each response makes room for one more request.
        AppendRequest oldest = Requests(fixture, "b")[0];
        fixture.Respond("b", r => r == oldest ? new AppendResponse(2, 0, Success: true) : null);
        Assert.Equal(8, Requests(fixture, "b").Count);
        for (int i = 0; i < 20; i++) fixture.Accept("b");
        fixture.CompleteWrites();
        Assert.Equal(22ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void A_new_commit_index_is_sent_without_waiting_for_the_idle_interval()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        fixture.Accept("b");
        fixture.CompleteWrites();
        Assert.Empty(Requests(fixture, "b"));
        fixture.Step((core, now) => core.Flush(now + TimeSpan.FromMilliseconds(2)));
        Assert.Equal(3ul, Assert.Single(Requests(fixture, "b")).LeaderCommit);
    }

    [Fact]
    public void The_commit_of_a_lone_entry_is_sent_immediately()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.Propose(now + TimeSpan.FromMilliseconds(10), EntryType.Command, new byte[1]));
        fixture.Accept("b");
        fixture.CompleteWrites();
        Assert.Equal(3ul, Assert.Single(Requests(fixture, "b")).LeaderCommit);
    }

    [Fact]
    public void Idle_peers_are_contacted_together_within_twice_the_commit_interval()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.Flush(now + TimeSpan.FromMilliseconds(2)));
        fixture.Accept("b");
        fixture.Accept("c");
        fixture.Step((core, now) => core.Flush(now + TimeSpan.FromMilliseconds(10)));
        fixture.Accept("c");

        TimeSpan due = TimeSpan.FromMilliseconds(2) + (2 * CoreFixture.Timings.Commit);
        fixture.Step((core, now) => core.Flush(now + due - TimeSpan.FromMilliseconds(1)));
        Assert.Empty(Requests(fixture, "b").Concat(Requests(fixture, "c")));
        fixture.Step((core, now) => core.Flush(now + due));
        Assert.Equal((1, 1), (Requests(fixture, "b").Count, Requests(fixture, "c").Count));
    }

    [Fact]
    public void An_applied_entry_stays_in_memory_until_the_last_peer_has_it()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[7]));
        fixture.Accept("b");
        fixture.CompleteWrites();
        Assert.Equal(3ul, fixture.Core.CommitIndex);
        fixture.Accept("c");
        Assert.Equal(7, Assert.Single(Assert.Single(Requests(fixture, "c")).Entries!).Data.Length);
        fixture.Accept("c");

        // A peer that has since lost the entry is served from disk.
        fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        fixture.Respond("c", r => r.Heartbeat ? null : new AppendResponse(2, LastLog: 2, Success: false, NoRetryBackoff: true));
        AppendRequest again = Assert.Single(Requests(fixture, "c"));
        Assert.Equal((2ul, 2, null), (again.PrevIndex, again.Count, again.Entries));
    }

    [Fact]
    public void Few_requests_are_in_flight_when_entries_are_read_from_disk()
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), [.. Enumerable.Repeat(1ul, 100)]));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("b");
        fixture.Respond("b", r => r.Heartbeat ? null : new AppendResponse(2, LastLog: 1, Success: false, NoRetryBackoff: true));
        Assert.Null(Assert.Single(Requests(fixture, "b")).Entries);
        fixture.Accept("b");
        Assert.Equal(4, Requests(fixture, "b").Count);
        Assert.All(Requests(fixture, "b"), r => Assert.Equal((4, null), (r.Count, r.Entries)));
    }

    [Theory]
    [InlineData(5000, 1, 14)] // the whole of its stray tail is beside one span of the leader's
    [InlineData(5000, 5000, 14)] // the common entry is in the midst of a span
    [InlineData(3, 5000, 3)]
    public void A_log_that_diverged_for_thousands_of_entries_is_backtracked_in_few_rounds(int stray, int common, int maxRounds)
    {
        // The leader's log is the configuration followed by one span of term 2. The peer's log matches up to `common`, then has term 3.
        int length = common + stray;
        List<ulong> terms = [1, .. Enumerable.Repeat(common == 1 ? 5ul : 2ul, length - 1)];
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), [.. terms]));
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("c");
        int rounds = 0;
        for (AppendRequest request = Take(fixture); request.PrevIndex > (ulong)common; request = Take(fixture))
        {
            Assert.True(++rounds <= maxRounds, $"still at {request.PrevIndex} after {rounds} rounds");
            AppendResponse rejection = new(request.Term, (ulong)length, Success: false, NoRetryBackoff: true);
            fixture.Step((core, now) => core.OnAppendResponse(now, "b", request, rejection));
        }

        static AppendRequest Take(CoreFixture testFixture)
        {
            AppendRequest request = Requests(testFixture, "b").Single();
            testFixture.Sent.RemoveAll(s => ReferenceEquals(s.Request, request));
            return request;
        }
    }

    [Fact]
    public void The_oldest_entry_is_tried_before_a_snapshot_is_sent()
    {
        RecoveredState state = CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), [.. Enumerable.Repeat(1ul, 200)]) with
        {
            SnapshotIndex = 150,
            SnapshotTerm = 1,
            FirstIndex = 101,
            SnapshotConfiguration = new(CoreFixture.Cluster("a", "b", "c"), 1),
        };
        CoreFixture fixture = new(state);
        fixture.Stand();
        fixture.CompleteWrites();
        fixture.Vote("c");
        List<ulong> tried = [];
        while (!fixture.Sent.Any(s => s.Peer == "b" && s.Request is InstallSnapshotRequest))
        {
            AppendRequest request = Requests(fixture, "b").Single();
            tried.Add(request.PrevIndex);
            fixture.Respond("b", r => r == request ? new AppendResponse(r.Term, 500, Success: false, NoRetryBackoff: true) : null);
        }

        Assert.Equal(101ul, tried[^1]);
    }

    [Fact]
    public void The_entries_after_a_snapshot_in_flight_follow_it_despite_a_newer_snapshot()
    {
        (CoreFixture fixture, InstallSnapshotRequest sent) = BeginSnapshotTransfer();
        fixture.Step((core, now) => core.OnSnapshotTaken(4, 2, core.Latest, core.GetFirstRetained(now, 4, 0, 0)));
        fixture.Step((core, now) => core.OnSnapshotResponse(now, "c", sent, new InstallSnapshotResponse(2, Success: true)));
        AppendRequest next = Assert.Single(Requests(fixture, "c"));
        Assert.Equal((2ul, 2ul, 2), (next.PrevIndex, next.PrevTerm, next.Count));
        fixture.Accept("c");
        Assert.Equal(5ul, fixture.Core.GetFirstRetained(fixture.Now, 4, 0, 0));
    }

    [Fact]
    public void Retention_for_a_snapshot_in_flight_ends_with_silence_growth_or_failure()
    {
        (CoreFixture fixture, InstallSnapshotRequest sent) = BeginSnapshotTransfer();
        Assert.Equal(3ul, fixture.Core.GetFirstRetained(fixture.Now, 4, 0, 0));
        Assert.Equal(5ul, fixture.Core.GetFirstRetained(fixture.Now + TimeSpan.FromSeconds(31), 4, 0, 0));
        byte[] command = new byte[Megabyte];
        for (int i = 0; i < 256; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, command));
        Assert.Equal(5ul, fixture.Core.GetFirstRetained(fixture.Now, 4, 0, 0));
        Assert.Equal(3ul, fixture.Core.GetFirstRetained(fixture.Now, 4, snapshotBytes: 300 * Megabyte, 0));
        fixture.Step((core, now) => core.OnRequestFailed(now, "c", sent));
        Assert.Equal(5ul, fixture.Core.GetFirstRetained(fixture.Now, 4, snapshotBytes: 300 * Megabyte, 0));
    }

    /// <summary>Returns a leader that is sending its snapshot of index 2 to c, and has since committed entries 3 and 4.</summary>
    private static (CoreFixture Fixture, InstallSnapshotRequest Sent) BeginSnapshotTransfer()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        fixture.Step((core, _) => core.OnSnapshotTaken(2, 2, core.Latest, 3));
        fixture.Respond("c", r => r.Heartbeat ? null : new AppendResponse(2, LastLog: 0, Success: false, NoRetryBackoff: true));
        for (int i = 0; i < 2; i++) fixture.Step((core, now) => core.Propose(now, EntryType.Command, new byte[1]));
        fixture.CompleteWrites();
        fixture.Accept("b");
        return (fixture, Assert.Single(fixture.Sent.Select(s => s.Request).OfType<InstallSnapshotRequest>()));
    }

    private static List<AppendRequest> Requests(CoreFixture fixture, string peer) =>
        [.. fixture.Sent.Where(s => s.Peer == peer).Select(s => s.Request).OfType<AppendRequest>().Where(r => !r.Heartbeat)];
}

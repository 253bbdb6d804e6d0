using System.Text;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Node;

/// <summary>A follower that is behind the leader's compacted log receives a snapshot.</summary>
[Collection(nameof(AllocationTests))]
public class InstallTests
{
    [Fact]
    public async Task A_follower_that_missed_the_log_gets_the_snapshot_and_then_the_tail()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (string leader, string behind) = await LeaveBehindAsync(cluster);
        await cluster.ProposeAsync(leader, 50, "tail");
        cluster.Network.Rejoin(behind);
        await cluster.ConvergeAsync(250);
        Assert.Equal(0, cluster[behind].Machine.Releases);
        RaftStatus status = cluster[behind].Status;
        SnapshotMeta stored = cluster[behind].Snapshots.List()[0];
        Assert.Equal(cluster[leader].Snapshots.List()[0].Index, stored.Index);
        Assert.Equal(stored.Index, status.LastSnapshotIndex);
        Assert.Equal(stored.Index + 1, cluster[behind].Log.FirstIndex);
        Assert.Equal(cluster[leader].Status.Term, status.Term);
        // The follower can restart from the installed snapshot and its log.
        await cluster.StopAsync(behind);
        await cluster.StartAsync(behind);
        await cluster.ConvergeAsync(250);
        Assert.Equal(leader, await cluster.LeaderAsync());
    }

    [Theory]
    [InlineData("short read")]
    [InlineData("connection reset by peer")]
    public async Task A_broken_stream_leaves_nothing_behind_and_the_next_attempt_works(string error)
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (_, string behind) = await LeaveBehindAsync(cluster);
        List<string> before = [.. cluster[behind].Machine.Applied];
        int attempts = 0;
        TaskCompletionSource open = new();
        Exception exception = error == "short read" ? new EndOfStreamException() : new IOException(error);
        cluster.Network.WrapSnapshot = state =>
        {
            if (Interlocked.Increment(ref attempts) == 1) return new HeldStream(state, 20, Task.CompletedTask, exception);
            Assert.Empty(cluster[behind].Snapshots.List());
            Assert.Equal(before, cluster[behind].Machine.Applied);
            return new HeldStream(state, 20, open.Task);
        };
        cluster.Network.Rejoin(behind);
        await Until.True(() => Volatile.Read(ref attempts) == 2);
        Assert.Contains(error, cluster.Network.Errors);
        open.SetResult();
        await cluster.ConvergeAsync(200);
        await Until.True(() => cluster[behind].Snapshots.List().Count == 1);
    }

    [Fact]
    public async Task A_state_that_cannot_be_restored_or_stored_leaves_the_old_one()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (_, string behind) = await LeaveBehindAsync(cluster);
        List<string> before = [.. cluster[behind].Machine.Applied];
        ulong applied = cluster[behind].Status.AppliedIndex;
        cluster[behind].Snapshots.CommitError = "no space left on device";
        // Each fault lasts until the follower has reported it, because an attempt can also fail for another reason, such as an election.
        cluster.Network.WrapSnapshot = state =>
        {
            if (!cluster.Network.Errors.Contains("!damaged")) return new MemoryStream(Encoding.ASCII.GetBytes("!damaged"));
            if (cluster[behind].Snapshots.CommitError is not { } error || !cluster.Network.Errors.Contains(error)) return state;
            Assert.Equal(before, cluster[behind].Machine.Applied);
            Assert.Equal(applied, cluster[behind].Status.AppliedIndex);
            Assert.Empty(cluster[behind].Snapshots.List());
            cluster[behind].Snapshots.CommitError = null;
            return state;
        };
        cluster.Network.Rejoin(behind);
        // The attempt that fails to store the snapshot also restores it briefly, so convergence alone does not mean success.
        await Until.True(() => cluster[behind].Snapshots.List().Count == 1, "the snapshot to be stored");
        await cluster.ConvergeAsync(200);
        Assert.Contains("!damaged", cluster.Network.Errors);
        Assert.Contains("no space left on device", cluster.Network.Errors);
    }

    [Fact]
    [Trait("Suite", "Long")]
    public async Task Heartbeats_are_acknowledged_and_no_election_starts_during_an_install()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (string leader, string behind) = await LeaveBehindAsync(cluster);
        ulong term = cluster[leader].Status.Term;
        TaskCompletionSource open = new();
        HeldStream? held = null;
        cluster.Network.WrapSnapshot = state => held = new HeldStream(state, 20, open.Task);
        cluster.Network.Rejoin(behind);
        await Until.True(() => held is { Reached.IsCompleted: true });
        TimeProvider time = cluster.Clock.Time;
        long later = time.GetTimestamp() + (long)(3 * MemoryCluster.Timings.Heartbeat.TotalSeconds * time.TimestampFrequency);
        // Wait for three heartbeat timeouts.
        await Until.True(() => cluster[behind].Status.LastContact > later);
        await cluster.ProposeAsync(leader, 10, "meanwhile");
        RaftStatus status = cluster[behind].Status;
        Assert.Equal((term, RaftRole.Follower, leader), (status.Term, status.Role, status.LeaderId));
        open.SetResult();
        await cluster.ConvergeAsync(210);
        Assert.Equal(term, cluster[behind].Status.Term);
    }

    [Fact]
    [Trait("Suite", "Long")]
    public async Task An_install_from_a_lost_leader_is_superseded_by_the_next_leader()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (string leader, string behind) = await LeaveBehindAsync(cluster);
        HeldStream? held = null;
        // This stream never completes on its own.
        cluster.Network.WrapSnapshot = state => held ??= new HeldStream(state, 20, new TaskCompletionSource().Task);
        cluster.Network.Rejoin(behind);
        await Until.True(() => held is { Reached.IsCompleted: true });
        cluster.Network.WrapSnapshot = null;
        cluster.Network.CutOff(leader);
        string[] rest = [.. cluster.Ids.Where(id => id != leader)];
        string second = await cluster.LeaderAsync(rest);
        Assert.NotEqual(behind, second);
        await cluster.ConvergeAsync(200, rest);
    }

    [Fact]
    public async Task A_node_stops_while_a_snapshot_streams_in()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (_, string behind) = await LeaveBehindAsync(cluster);
        HeldStream? held = null;
        cluster.Network.WrapSnapshot = state => held = new HeldStream(state, 20, new TaskCompletionSource().Task);
        cluster.Network.Rejoin(behind);
        await Until.True(() => held is { Reached.IsCompleted: true });
        await cluster.StopAsync(behind).WaitAsync(Until.Deadline);
        Assert.Empty(cluster[behind].Snapshots.List());
    }

    [Fact]
    public async Task A_state_is_released_only_for_a_snapshot_that_did_not_fit_and_is_verified()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (_, string behind) = await LeaveBehindAsync(cluster);
        MemoryCluster.Server follower = cluster[behind];
        (follower.Machine.Capacity, follower.Snapshots.WrittenError) = (250, "bad block");
        cluster.Network.Rejoin(behind);
        await Until.True(() => cluster.Network.Errors.Contains("bad block"));
        Assert.Equal((0, 100), (follower.Machine.Releases, follower.Machine.Applied.Count));

        follower.Snapshots.WrittenError = null;
        await Until.True(() => follower.Status.LastSnapshotIndex > 0, "the install");
        await cluster.ProposeAsync(await cluster.LeaderAsync(), 10, "tail");
        await cluster.ConvergeAsync(210);
        Assert.Equal(1, follower.Machine.Releases);
        await cluster.StopAsync(behind);
        await cluster.StartAsync(behind);
        await cluster.ConvergeAsync(210);
    }

    [Theory]
    [InlineData(150, null)]
    [InlineData(250, "no space left on device")]
    public async Task A_failure_after_the_release_stops_the_node_and_leaves_its_data(int capacity, string? commitError)
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (_, string behind) = await LeaveBehindAsync(cluster);
        MemoryCluster.Server follower = cluster[behind];
        ulong lastIndex = follower.Log.LastIndex;
        (follower.Machine.Capacity, follower.Snapshots.CommitError) = (capacity, commitError);
        cluster.Network.Rejoin(behind);

        Exception cause = await follower.Node.Failure.WaitAsync(Until.Deadline);
        Assert.IsType(commitError is null ? typeof(InsufficientMemoryException) : typeof(IOException), cause);
        Assert.NotNull((await follower.Node.SnapshotAsync()).Error);
        await cluster.StopAsync(behind);
        Assert.Empty(follower.Snapshots.List());
        Assert.Equal((1UL, lastIndex), (follower.Log.FirstIndex, follower.Log.LastIndex));

        follower.Snapshots.CommitError = null;
        await cluster.StartAsync(behind);
        await cluster.ConvergeAsync(200);
    }

    [Fact]
    [Trait("Suite", "Long")]
    public async Task A_follower_without_its_state_votes_for_the_next_leader_and_completes_the_install()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        (string leader, string behind) = await LeaveBehindAsync(cluster);
        MemoryCluster.Server follower = cluster[behind];
        using ManualResetEventSlim open = new();
        (follower.Machine.Capacity, follower.Machine.Released) = (250, () => open.Wait(Until.Deadline));
        cluster.Network.Rejoin(behind);
        await Until.True(() => follower.Machine.Releases == 1);

        cluster.Network.CutOff(leader);
        string other = cluster.Ids.Single(id => id != leader && id != behind);
        await Until.True(() => cluster[other].Status.Role == RaftRole.Leader, "the next leader");
        Assert.Equal("a snapshot is being restored", await ForceWithoutLeaderAsync());
        open.Set();

        cluster.Network.Rejoin(other);
        await cluster.ProposeAsync(await cluster.LeaderAsync(other, behind), 10, "tail");
        await cluster.ConvergeAsync(210, other, behind);
        Assert.Equal(1, follower.Machine.Releases);

        async Task<string?> ForceWithoutLeaderAsync()
        {
            cluster.Network.CutOff(other);
            await Until.True(() => follower.Status.LeaderAddress.Length == 0, "the loss of the leader");
            return await follower.Node.ForceNewClusterAsync();
        }
    }

    /// <summary>Partitions one follower, then takes a snapshot that compacts the entries it missed from the leader's log.</summary>
    private static async Task<(string Leader, string Behind)> LeaveBehindAsync(MemoryCluster cluster)
    {
        string leader = await cluster.LeaderAsync();
        await cluster.ProposeAsync(leader, 100);
        await cluster.ConvergeAsync(100);
        string behind = cluster.Ids.First(id => id != leader);
        cluster.Network.CutOff(behind);
        await cluster.ProposeAsync(leader, 100, "missed");
        foreach (string id in cluster.Ids.Where(id => id != behind))
        {
            await Until.True(() => cluster[id].Machine.Applied.Count == 200);
            Assert.Null((await cluster[id].Node.SnapshotAsync()).Error);
        }

        await Until.True(() => cluster[leader].Log.FirstIndex is 0 or > 150);
        return (leader, behind);
    }
}

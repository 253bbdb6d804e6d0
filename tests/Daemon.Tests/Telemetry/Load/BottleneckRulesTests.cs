using Consul.Fast.Daemon.Telemetry.Load.Core;

namespace Consul.Fast.Daemon.Tests.Telemetry;

public sealed class BottleneckRulesTests
{
    private static readonly ServerLoad s_busy = new()
    {
        SyncMilliseconds = 12,
        LongestSyncMilliseconds = 900,
        CpuCores = 2.5,
        CpuBusiestThreadShare = 0.8,
        CpuLimitCores = 4,
        CpuWaitingThreads = 0.8,
        CpuDelayMilliseconds = 0.2,
        CpuThrottledShare = 0.05,
        GcPauseShare = 0.04,
        HeapBytes = 600 << 20,
        HeapLimitBytes = 1000 << 20,
        Rejections = [new(LimitNames.HttpConnections, 3)],
    };

    private static readonly ServerLoad s_throttled = s_busy with { CpuCores = 0.1, CpuLimitCores = 0.1, CpuThrottledShare = 0.9 };

    [Fact]
    public void Busy_but_healthy_cluster_has_no_bottleneck() => Assert.Empty(Find(Lead(s_busy), s_busy, s_busy));

    [Fact]
    public void Unknown_figures_give_no_finding()
    {
        Assert.Empty(BottleneckRules.Find([]));
        Assert.Empty(Find(null, null, null));
        Assert.Empty(Find(null, s_busy, new ServerLoad()));
        Assert.Empty(Find(Lead(s_busy), null, null));
    }

    [Fact]
    public void Slow_disks_explain_the_writes_and_the_lag()
    {
        ServerLoad slow = s_busy with { SyncMilliseconds = 2000 };
        Assert.Equal(
            ["writes take 2.1 s, because syncs take 2.0 s on all servers"], Find(Lead(slow, commit: 2100, lag: 2050), slow, slow));
    }

    [Fact]
    public void Server_without_figures_is_not_said_to_have_a_slow_disk()
    {
        ServerLoad slow = s_busy with { SyncMilliseconds = 300 };
        Assert.Equal(
            ["writes take 400 ms, because syncs take 300 ms to 350 ms on s1, s2"],
            Find(Lead(slow, commit: 400), slow with { SyncMilliseconds = 350 }, null));
    }

    [Fact]
    public void Slow_disk_outside_the_quorum_is_not_blamed_for_writes() =>
        Assert.Equal(["syncs take 900 ms on s3"], Find(Lead(s_busy), s_busy, s_busy with { SyncMilliseconds = 900 }));

    [Fact]
    public void Stalling_disks_are_named_unless_another_finding_explains_them()
    {
        ServerLoad stalling = s_busy with { LongestSyncMilliseconds = 2000 };
        Assert.Equal(["some syncs stall for 2.0 s on all servers"], Find(Lead(stalling), stalling, stalling));
        Assert.Contains("some syncs stall for 2.0 s on s1", Find(stalling with { CpuWaitingThreads = 3 }));
        Assert.Equal(
            ["the GC pauses s3 30% of the time", "syncs take 900 ms on s2", "some syncs stall for 2.0 s on s1"],
            Find(Lead(stalling, commit: 5000), stalling with { SyncMilliseconds = 900 }, stalling with { GcPauseShare = 0.3 }));
    }

    [Theory]
    [InlineData(1.2, 4, "one thread of server s1 is busy 98% of the time, although the server uses only 30% of its 4 cores")]
    [InlineData(3.8, 4, "server s1 uses 95% of its 4 cores")]
    [InlineData(0.99, 1, "server s1 uses 99% of its 1 core")]
    public void Saturated_thread_is_named_only_beside_idle_cores(double used, double cores, string expected) =>
        Assert.Equal([expected], Find(s_busy with { CpuBusiestThreadShare = 0.98, CpuCores = used, CpuLimitCores = cores }));

    [Fact]
    public void Throttled_leader_is_named_instead_of_its_disk_and_links() => Assert.Equal(
        ["server s1 is throttled: its CPU quota of 0.1 cores runs out in 90% of the scheduler's periods"],
        Find(Lead(s_throttled with { SyncMilliseconds = 150 }, commit: 600, roundTrip: 190, lag: 800), s_busy, s_busy));

    [Fact]
    public void Throttling_does_not_hide_a_very_slow_disk() => Assert.Equal(
        [BottleneckKind.Cpu, BottleneckKind.Disk],
        BottleneckRules.Find([new("1", "s1", true, s_throttled with { SyncMilliseconds = 2000 })]).Select(static each => each.Kind));

    [Theory]
    [InlineData(3.8, 0.1, "server s1 uses 95% of its 4 cores")]
    [InlineData(0.4, 2, "server s1 waits for a core longer than it runs, and gets 0.4 cores of the host's 4 cores")]
    [InlineData(0.01, 0.2, null)]
    public void Lack_of_cores_is_named(double used, double waiting, string? expected) =>
        Assert.Equal(expected, Find(s_busy with { CpuCores = used, CpuWaitingThreads = waiting }).SingleOrDefault());

    [Theory]
    [InlineData(900, 0.01, "the heap of s1 is nearly full, with 900 MiB of 1000 MiB")]
    [InlineData(900, 0.6, "the heap of s1 is nearly full, with 900 MiB of 1000 MiB, and the GC pauses it 60% of the time")]
    [InlineData(100, 0.3, "the GC pauses s1 30% of the time")]
    public void Lack_of_memory_is_named(long heapMiB, double paused, string expected) =>
        Assert.Equal([expected], Find(s_busy with { HeapBytes = heapMiB << 20, GcPauseShare = paused }));

    [Theory]
    [InlineData(80, 1, 90, "writes take 100 ms, because round trips from s1 to s2, s3 take 80 ms on average, but are fast at times")]
    [InlineData(160, 150, 170, "writes take 100 ms, because round trips from s1 to s2, s3 take 160 ms")]
    [InlineData(2, 1, 900, "log entries from s1 take 900 ms to be stored on s2, s3")]
    [InlineData(70, 65, 80, null)]
    public void Slow_followers_are_named(double roundTrip, double fastest, double lag, string? expected) =>
        Assert.Equal(expected, Find(Lead(s_busy, commit: 100, roundTrip, fastest, lag), s_busy, s_busy).SingleOrDefault());

    [Fact]
    public void Waiting_for_a_core_is_neither_packet_loss_nor_a_slow_disk()
    {
        ServerLoad delayed = s_busy with { CpuDelayMilliseconds = 8, SyncMilliseconds = 110 };
        Assert.Empty(Find(Lead(delayed, roundTrip: 70), delayed, delayed));
    }

    [Fact]
    public void Limit_comes_before_a_minor_delay() => Assert.Equal(
        [(BottleneckKind.Limit, false), (BottleneckKind.Cpu, true)],
        BottleneckRules.Find([new("1", "s1", true, s_busy with { CpuWaitingThreads = 3, Rejections = [new(LimitNames.WriteRate, 40)] })])
            .Select(static each => (each.Kind, each.IsMinor)));

    [Fact]
    public void Read_replica_may_be_far_away() => Assert.Empty(BottleneckRules.Find(
        [new("s1", "s1", IsVoter: true, Lead(s_busy, roundTrip: 160, fastest: 150)), new("s2", "s2", IsVoter: false, s_busy)]));

    [Theory]
    [InlineData(LimitNames.WriteRate, "requests 40 times, including the agents' retries, because of limits.request_limits.write_rate")]
    [InlineData(LimitNames.HttpConnections, "40 connections because of limits.http_max_conns_per_client")]
    [InlineData(LimitNames.Watches, "40 blocking queries and streams because of its memory budget")]
    [InlineData("limits.of_a_later_release", "40 requests because of limits.of_a_later_release")]
    public void Limit_is_named(string limit, string expected) =>
        Assert.Equal([$"server s1 has recently rejected {expected}"], Find(s_busy with { Rejections = [new(limit, 40)] }));

    private static ServerLoad Lead(ServerLoad load, double commit = 20, double roundTrip = 3, double fastest = 1, double lag = 25) =>
        load with { CommitMilliseconds = commit, Followers = [new("s2", roundTrip, fastest, lag), new("s3", roundTrip, fastest, lag)] };

    private static string[] Find(params ServerLoad?[] loads) =>
    [
        .. BottleneckRules.Find([.. loads.Select(static (load, i) => new ServerFigures($"s{i + 1}", $"s{i + 1}", IsVoter: true, load))])
            .Select(static each => each.Cause),
    ];
}

using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Daemon.Telemetry.Load.Core;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>A filter drops every metric in these tests, which must not affect the figures.</summary>
public sealed class LoadReaderTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly MetricsRegistry _metrics;

    public LoadReaderTests() => _metrics = new MetricsRegistry(new TelemetryConfig { FilterDefault = false }, "host", _time);

    [Fact]
    public void Typical_value_ignores_a_start_and_a_stall_and_follows_a_lasting_change()
    {
        Sync(seconds: 20, milliseconds: 500);
        Assert.Equal((0, 500), ReadSync());
        Sync(seconds: 60, milliseconds: 2);
        Sync(seconds: 1, milliseconds: 30_000);
        Assert.Equal(2, ReadSync().Typical);
        Sync(seconds: 40, milliseconds: 700);
        Assert.Equal((700, 700), ReadSync());
        _time.Advance(TimeSpan.FromSeconds(70));
        Assert.Equal((0, 0), ReadSync());
    }

    [Fact]
    public void Single_stall_never_counts_for_the_minute()
    {
        Sync(seconds: 60, milliseconds: 2);
        Sync(seconds: 1, milliseconds: 2000);
        Assert.Equal(2000, Read(LoadPeriod.Recent).LongestSyncMilliseconds);
        for (int second = 0; second < 80; second++)
        {
            Assert.Equal(2, Read(LoadPeriod.Minute).LongestSyncMilliseconds);
            Sync(seconds: 1, milliseconds: 2);
        }
    }

    [Theory]
    [InlineData(8)]
    [InlineData(30)]
    public void Recurring_stall_counts_until_it_has_ended(int period)
    {
        for (int second = 0; second < 180; second++)
        {
            Sync(seconds: 1, milliseconds: second % period == 0 ? 2000 : 2);
            if (second >= 60) Assert.Equal(2000, Read(LoadPeriod.Minute).LongestSyncMilliseconds);
        }

        Sync(seconds: 40, milliseconds: 2);
        Assert.Equal(2, Read(LoadPeriod.Minute).LongestSyncMilliseconds);
    }

    [Fact]
    public void Recent_round_trip_ignores_one_pause()
    {
        MetricSeries heartbeats = _metrics.Series(MetricKind.Sample, LoadMetrics.Heartbeat, new MetricLabel("peer_id", "s2"));
        foreach (double milliseconds in new[] { 1, 3000, 3 }) heartbeats.Record(milliseconds);
        Assert.Equal([new FollowerLoad("s2", 2, 1, 0)], LoadReader.Read(_metrics, LoadPeriod.Recent, ["s2"]).Followers);
    }

    [Fact]
    public void Filtered_metrics_stay_out_of_the_outputs()
    {
        Sync(seconds: 20, milliseconds: 5);
        using var text = new StringWriter();
        _metrics.LastInterval().WriteText(text);
        Assert.DoesNotContain("raft.log.sync", text.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("raft_log_sync", PrometheusText.Write(_metrics), StringComparison.Ordinal);
    }

    [Fact]
    public void Rejections_are_summed_unless_the_limit_is_permissive()
    {
        foreach ((string operation, string mode) in new[] { ("KVS.Apply", "enforcing"), ("Txn.Apply", "enforcing"), ("A", "permissive") })
        {
            _metrics.Series(
                MetricKind.Counter, LoadMetrics.RequestLimitExceeded, new("limit_type", "global/write"), new("op", operation),
                new("mode", mode)).Record(7);
        }

        Assert.Equal([new LimitRejections(LimitNames.WriteRate, 14)], Read(LoadPeriod.Minute).Rejections);
    }

    [Fact]
    public void Totals_of_the_process_become_a_throttled_server_with_a_full_heap()
    {
        long start = _time.GetTimestamp();
        using var gauges = new ResourceGauges(_metrics, _time, () =>
        {
            TimeSpan age = _time.GetElapsedTime(start);
            var contention = new CpuContention(age * 2, (long)age.TotalSeconds * 100, age * 0.9, QuotaCores: 0.25, BusiestThread: age / 5);
            return new ResourceUsage(age / 4, Cores: 1, contention, age / 2, 90 << 20, 100 << 20);
        });
        for (int i = 0; i < 8; i++) _time.Advance(TimeSpan.FromSeconds(5));

        ServerLoad load = Read(LoadPeriod.Minute);

        Assert.Equal((0.25, 2, 20), (load.CpuCores, load.CpuWaitingThreads, load.CpuDelayMilliseconds));
        Assert.Equal(0.2, load.CpuBusiestThreadShare);
        Assert.Equal(
            [
                "the heap of s1 is nearly full, with 90 MiB of 100 MiB, and the GC pauses it 50% of the time",
                "server s1 is throttled: its CPU quota of 0.25 cores runs out in 90% of the scheduler's periods",
            ],
            BottleneckRules.Find([new("1", "s1", IsVoter: true, load)]).Select(static each => each.Cause));
    }

    [Fact]
    public void Usage_of_this_process_is_read()
    {
        GC.Collect();
        ResourceUsage usage = ResourceUsage.ReadProcess();
        Assert.InRange(usage.HeapBytes, 1, usage.HeapLimitBytes);
        Assert.True(usage.Cpu > TimeSpan.Zero && usage.GcPauses > TimeSpan.Zero);
    }

    [Theory]
    [InlineData(3, 70, 50)]
    [InlineData(4, 0, 50)]
    [InlineData(5, 70, 70)]
    public void Live_heap_comes_from_the_last_full_gc_that_really_ran(long backgroundIndex, long backgroundBytes, long expected) =>
        Assert.Equal(expected, ResourceUsage.SelectLiveBytes(blocking: (4, 50), background: (backgroundIndex, backgroundBytes)));

    private void Sync(int seconds, double milliseconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            _metrics.AddSample(LoadMetrics.Sync, milliseconds);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private (double Typical, double Recent) ReadSync() =>
        (Read(LoadPeriod.Minute).SyncMilliseconds, Read(LoadPeriod.Recent).SyncMilliseconds);

    private ServerLoad Read(LoadPeriod period) => LoadReader.Read(_metrics, period, followers: null);
}

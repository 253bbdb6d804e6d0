using System.Diagnostics;
using Consul.Fast.Daemon.Http;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class RequestMeterTests
{
    [Fact]
    public void Percentiles_are_null_without_requests()
    {
        var meter = new RequestMeter();
        Assert.Equal(new RequestMeter.LatencyStats(0, null, null), meter.Take());
    }

    [Fact]
    public void P50_and_p99_reflect_the_recorded_latencies()
    {
        var meter = new RequestMeter();
        for (int i = 0; i < 98; i++) meter.Record(Ago(10));
        for (int i = 0; i < 2; i++) meter.Record(Ago(10_000));
        RequestMeter.LatencyStats figures = meter.Take();
        Assert.Equal(100, figures.Count);
        Assert.InRange(figures.P50!.Value, 8, 20);
        Assert.InRange(figures.P99!.Value, 8_000, 20_000);
        Assert.Equal(0, meter.Take().Count);
    }

    [Fact]
    public void Latency_buckets_are_monotonic()
    {
        int last = 0;
        for (ulong nanoseconds = 8; nanoseconds < 1UL << 50; nanoseconds += 1 + (nanoseconds / 20))
        {
            int step = RequestMeter.GetStep(nanoseconds);
            Assert.InRange(step, last, last + 1);
            last = step;
        }
    }

    private static long Ago(double milliseconds) => Stopwatch.GetTimestamp() - (long)(milliseconds / 1000 * Stopwatch.Frequency);
}

using System.Diagnostics;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// The results of all steps, by the time at which each request was due. Neighboring intervals are merged as the benchmark continues, so
/// that the memory and the report stay bounded. Not thread safe.
/// </summary>
internal sealed class LatencyTimeline
{
    public const int IntervalsMax = 256;

    private readonly long _begin = Stopwatch.GetTimestamp();
    private readonly Interval?[] _intervals = new Interval?[IntervalsMax];
    private TimeSpan _width = TimeSpan.FromMilliseconds(100);

    /// <summary>The time since the benchmark started.</summary>
    public TimeSpan Now => Stopwatch.GetElapsedTime(_begin);

    public Interval GetInterval(TimeSpan time)
    {
        while (time.Ticks / _width.Ticks >= IntervalsMax) Widen();
        return _intervals[Math.Max(0, time.Ticks / _width.Ticks)] ??= new Interval();
    }

    public BenchTimeline CreateReport(IEnumerable<TimeSpan> elections)
    {
        List<BenchInterval> intervals = [];
        for (int i = 0; i < IntervalsMax; i++)
        {
            if (_intervals[i] is not { Latencies: var times } interval) continue;
            intervals.Add(new BenchInterval(
                (i * _width).TotalSeconds, interval.Successes, interval.Failures, times.GetMicroseconds(0.5), times.GetMicroseconds(0.99),
                times.GetMicroseconds(1)));
        }

        return new BenchTimeline(_width.TotalSeconds, intervals, [.. elections.Select(static time => Math.Round(time.TotalSeconds, 1))]);
    }

    private void Widen()
    {
        for (int i = 0; i < IntervalsMax / 2; i++)
        {
            (Interval? first, Interval? second) = (_intervals[2 * i], _intervals[(2 * i) + 1]);
            if (second is not null) first?.Add(second);
            _intervals[i] = first ?? second;
        }

        _intervals.AsSpan(IntervalsMax / 2).Clear();
        _width *= 2;
    }

    internal sealed class Interval
    {
        public long Successes { get; set; }

        public long Failures { get; set; }

        public LatencyHistogram Latencies { get; } = new();

        public void Add(Interval other)
        {
            Successes += other.Successes;
            Failures += other.Failures;
            Latencies.Add(other.Latencies);
        }
    }
}

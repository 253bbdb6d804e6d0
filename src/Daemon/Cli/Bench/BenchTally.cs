using System.Diagnostics;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Counts the successes and failures of one step. Thread safe, but read the properties only after the step.</summary>
/// <param name="timeline">Also receives each result. Only one tally at a time may use it.</param>
internal sealed class BenchTally(LatencyTimeline? timeline = null)
{
    /// <summary>Bounds the report, because an error may contain a port or a node name.</summary>
    private const int ReasonsMax = 20;

    private readonly Lock _gate = new();
    private TimeSpan _serviceTime;

    public long Successes { get; private set; }

    /// <summary>Covers the successes, and the requests without a response with the time that they waited. Omits rejections.</summary>
    public LatencyHistogram Latencies { get; } = new();

    /// <summary>The mean latency of the successes, without their wait for a connection.</summary>
    public TimeSpan MeanServiceTime => _serviceTime / Math.Max(1, Successes);

    public TimeSpan MinServiceTime { get; private set; } = TimeSpan.MaxValue;

    /// <summary>The number of failures for each reason.</summary>
    public SortedDictionary<string, long> Failures { get; } = new(StringComparer.Ordinal);

    /// <summary>Counts a request that has just ended.</summary>
    /// <param name="queued">The part of the latency during which the request waited for a connection.</param>
    public void AddSuccess(TimeSpan latency, TimeSpan queued = default) => AddSuccess(latency, latency - queued, age: latency);

    /// <summary>Counts an update, by the timestamps of its write and its arrival.</summary>
    public void AddDelivery(long begin, long arrival)
    {
        TimeSpan latency = Stopwatch.GetElapsedTime(begin, arrival);
        AddSuccess(latency, latency, age: Stopwatch.GetElapsedTime(begin));
    }

    /// <param name="waited">Set if there was no response.</param>
    public void AddFailure(string reason, TimeSpan? waited = null, long count = 1)
    {
        lock (_gate)
        {
            LatencyTimeline.Interval? interval = timeline?.GetInterval(timeline.Now - waited.GetValueOrDefault());
            interval?.Failures += count;
            if (waited is { } time)
            {
                Latencies.Add(GetNanoseconds(time), count);
                interval?.Latencies.Add(GetNanoseconds(time), count);
            }
            else if (Failures.Count >= ReasonsMax && !Failures.ContainsKey(reason))
            {
                reason = Rejection.Split(reason) is (var status, { Length: > 0 }) ? status : "other errors";
            }

            Failures[reason] = Failures.GetValueOrDefault(reason) + count;
        }
    }

    public string DescribeProgress()
    {
        lock (_gate) return $"{Successes} succeeded, {Failures.Values.Sum()} failed";
    }

    private static long GetNanoseconds(TimeSpan time) => Math.Max(0, (long)time.TotalNanoseconds);

    private void AddSuccess(TimeSpan latency, TimeSpan serviceTime, TimeSpan age)
    {
        TimeSpan start = timeline is null ? default : timeline.Now - age;
        lock (_gate)
        {
            Successes++;
            Latencies.Add(GetNanoseconds(latency));
            _serviceTime += serviceTime;
            if (serviceTime < MinServiceTime) MinServiceTime = serviceTime;
            if (timeline?.GetInterval(start) is not { } interval) return;
            interval.Successes++;
            interval.Latencies.Add(GetNanoseconds(latency));
        }
    }
}

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Counts the successes and failures of one step. Thread safe, but read the properties only after the step.</summary>
internal sealed class BenchTally
{
    /// <summary>Bounds the report, because an error may contain a port or a node name.</summary>
    private const int ReasonsMax = 20;

    private readonly Lock _gate = new();

    public long Successes { get; private set; }

    /// <summary>Covers the successes, and the requests without a response with the time that they waited. Omits rejections.</summary>
    public LatencyHistogram Latencies { get; } = new();

    /// <summary>The number of failures for each reason.</summary>
    public SortedDictionary<string, long> Failures { get; } = new(StringComparer.Ordinal);

    public void AddSuccess(TimeSpan latency)
    {
        lock (_gate)
        {
            Successes++;
            Latencies.Add(Math.Max(0, (long)latency.TotalNanoseconds));
        }
    }

    /// <param name="waited">Set if there was no response.</param>
    public void AddFailure(string reason, TimeSpan? waited = null, long count = 1)
    {
        lock (_gate)
        {
            if (waited is { } time) Latencies.Add(Math.Max(0, (long)time.TotalNanoseconds), count);
            else if (Failures.Count >= ReasonsMax && !Failures.ContainsKey(reason)) reason = "other errors";
            Failures[reason] = Failures.GetValueOrDefault(reason) + count;
        }
    }

    public string DescribeProgress()
    {
        lock (_gate) return $"{Successes} succeeded, {Failures.Values.Sum()} failed";
    }
}

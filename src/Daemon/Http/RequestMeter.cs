using System.Diagnostics;
using System.Numerics;

namespace Consul.Fast.Daemon.Http;

/// <summary>A request latency histogram. Thread safe; recording does not allocate and is rarely contended.</summary>
internal sealed class RequestMeter
{
    /// <summary>The number of buckets per power of two, so that values are accurate to within an eighth.</summary>
    private const int StepsPerDoubling = 8;

    private const int Steps = 40 * StepsPerDoubling;
    private const int Lanes = 8;

    private readonly int[][] _lanes = [.. Enumerable.Range(0, Lanes).Select(static _ => new int[Steps])];

    /// <param name="startTimestamp">When the request began.</param>
    public void Record(long startTimestamp)
    {
        long nanoseconds = Math.Max(StepsPerDoubling, (long)Stopwatch.GetElapsedTime(startTimestamp).TotalNanoseconds);
        Interlocked.Increment(ref _lanes[Environment.CurrentManagedThreadId % Lanes][GetStep((ulong)nanoseconds)]);
    }

    /// <summary>Returns the statistics since the last call and resets the counters.</summary>
    public LatencyStats Take()
    {
        var counts = new int[Steps];
        int total = 0;
        foreach (int[] lane in _lanes)
        {
            for (int step = 0; step < Steps; step++)
            {
                int count = Interlocked.Exchange(ref lane[step], 0);
                counts[step] += count;
                total += count;
            }
        }

        return new LatencyStats(total, Below(counts, total, 0.5), Below(counts, total, 0.99));
    }

    internal static int GetStep(ulong nanoseconds)
    {
        int doubling = BitOperations.Log2(nanoseconds);
        int step = (int)(nanoseconds >> (doubling - 3)) & (StepsPerDoubling - 1);
        return Math.Min(((doubling - 3) * StepsPerDoubling) + step, Steps - 1);
    }

    /// <summary>Returns the latency at a quantile in milliseconds, or null if there were no requests.</summary>
    private static double? Below(int[] counts, int total, double share)
    {
        if (total == 0) return null;
        int left = (int)Math.Ceiling(total * share);
        int step = 0;
        while ((left -= counts[step]) > 0) step++;
        double start = Math.ScaleB(StepsPerDoubling + (step % StepsPerDoubling), step / StepsPerDoubling);
        return start / 1e6;
    }

    /// <param name="Count">The number of requests.</param>
    /// <param name="P50">The median latency in milliseconds; null if there were no requests.</param>
    /// <param name="P99">The 99th percentile latency in milliseconds; null if there were no requests.</param>
    internal readonly record struct LatencyStats(int Count, double? P50, double? P99);
}

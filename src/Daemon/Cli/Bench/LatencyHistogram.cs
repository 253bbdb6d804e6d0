using System.Numerics;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>A latency histogram with a relative error of at most 1.6%. Not thread safe.</summary>
internal sealed class LatencyHistogram
{
    private const int StepBits = 6;
    private const int Steps = 1 << StepBits;

    private readonly long[] _counts = new long[(64 - StepBits) * Steps];
    private double _sum;

    public long Count { get; private set; }

    public long Max { get; private set; }

    public double Mean => Count == 0 ? 0 : _sum / Count;

    /// <param name="nanoseconds">Must not be negative.</param>
    public void Add(long nanoseconds, long count = 1)
    {
        Count += count;
        _sum += (double)nanoseconds * count;
        Max = Math.Max(Max, nanoseconds);
        _counts[GetStep((ulong)nanoseconds)] += count;
    }

    public void Add(LatencyHistogram other)
    {
        Count += other.Count;
        _sum += other._sum;
        Max = Math.Max(Max, other.Max);
        for (int step = 0; step < _counts.Length; step++) _counts[step] += other._counts[step];
    }

    /// <summary>Returns <see cref="At"/> in the unit and precision of a report.</summary>
    public double GetMicroseconds(double share) => Math.Round(At(share) / 1000.0, 1);

    /// <summary>Returns the latency at the given quantile in nanoseconds, or 0 if the histogram is empty.</summary>
    public long At(double share)
    {
        long left = Math.Max(1, (long)Math.Ceiling(Count * share));
        for (int step = 0; step < _counts.Length; step++)
        {
            left -= _counts[step];
            if (left <= 0) return Math.Min(Max, GetEnd(step));
        }

        return Max;
    }

    /// <summary>
    /// Returns the bucket index. Values below 64 each have their own bucket; above that, each power of two has 64 buckets.
    /// </summary>
    private static int GetStep(ulong value)
    {
        if (value < Steps) return (int)value;
        int doubling = BitOperations.Log2(value) - StepBits;
        return ((doubling + 1) << StepBits) + ((int)(value >> doubling) & (Steps - 1));
    }

    private static long GetEnd(int step)
    {
        if (step < Steps) return step;
        int doubling = (step >> StepBits) - 1;
        return ((long)(Steps + (step & (Steps - 1)) + 1) << doubling) - 1;
    }
}

namespace Consul.Fast.Net;

/// <summary>Deterministic PRNG (SplitMix64) for the protocol cores. The same seed yields the same sequence on every platform.</summary>
public sealed class SeededRandom(ulong seed)
{
    private ulong _state = seed;

    public ulong NextUInt64()
    {
        _state += 0x9e3779b97f4a7c15;
        ulong mixed = _state;
        mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
        return mixed ^ (mixed >> 31);
    }

    /// <summary>Returns a number in [0, 1).</summary>
    public double NextDouble() => (NextUInt64() >> 11) * (1.0 / (1UL << 53));

    /// <summary>Returns a number in [0, <paramref name="bound"/>).</summary>
    public ulong Below(ulong bound) => Math.BigMul(NextUInt64(), bound, out _);

    /// <summary>Returns a number in [0, <paramref name="bound"/>).</summary>
    public int Below(int bound) => (int)Below((ulong)bound);

    /// <summary>Returns a duration in [0, <paramref name="bound"/>).</summary>
    public TimeSpan Below(TimeSpan bound) => TimeSpan.FromTicks((long)Below((ulong)Math.Max(1, bound.Ticks)));

    /// <summary>Returns a duration in [d, 2d), as used for Raft's randomized timeouts.</summary>
    public TimeSpan Spread(TimeSpan d) => d + Below(d);

    /// <summary>Shuffles <paramref name="items"/> uniformly.</summary>
    public void Shuffle(Span<int> items)
    {
        for (int i = items.Length - 1; i > 0; i--)
        {
            int j = Below(i + 1);
            (items[i], items[j]) = (items[j], items[i]);
        }
    }
}

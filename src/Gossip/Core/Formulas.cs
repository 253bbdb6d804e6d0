namespace Consul.Fast.Gossip.Core;

/// <summary>
/// The protocol's scaling formulas. All nodes in a pool must compute the same values, so each formula is pinned by a table in the
/// specification.
/// </summary>
internal static class Formulas
{
    private const int PushPullScaleThreshold = 32;

    /// <summary>Returns how many times a broadcast is sent: <c>multiplier x ceil(log10(n + 1))</c>.</summary>
    public static int RetransmitLimit(int multiplier, int n) => multiplier * CeilingLog10(n + 1);

    /// <summary>
    /// Returns the minimum suspicion timeout: <c>multiplier x max(1, log10 n) x interval</c>, with the scale factor truncated to three
    /// decimals.
    /// </summary>
    public static TimeSpan SuspicionMin(int multiplier, int n, TimeSpan interval)
    {
        double scale = Math.Max(1, Math.Log10(Math.Max(1, n)));
        return multiplier * (long)(scale * 1000) * interval / 1000;
    }

    /// <summary>
    /// Returns the total suspicion timeout after <paramref name="confirmed"/> of <paramref name="expected"/> confirmations, measured from
    /// the start of the suspicion.
    /// </summary>
    public static TimeSpan SuspicionTotal(int confirmed, int expected, TimeSpan min, TimeSpan max)
    {
        double fraction = Math.Log(confirmed + 1.0) / Math.Log(expected + 1.0);
        double seconds = max.TotalSeconds - (fraction * (max.TotalSeconds - min.TotalSeconds));
        TimeSpan total = TimeSpan.FromMilliseconds((long)Math.Floor(1000 * seconds));
        return total < min ? min : total;
    }

    /// <summary>Returns whether a pool is large enough that push/pull is too expensive to run at the base interval.</summary>
    public static bool IsLarge(int n) => n > PushPullScaleThreshold;

    /// <summary>Returns the push/pull interval for a pool of n nodes.</summary>
    public static TimeSpan PushPullInterval(TimeSpan interval, int n)
    {
        if (!IsLarge(n)) return interval;
        int factor = (int)Math.Ceiling(Math.Log2(n) - Math.Log2(PushPullScaleThreshold)) + 1;
        return interval * factor;
    }

    /// <summary>Returns the default query timeout for a pool with the given number of alive nodes.</summary>
    public static TimeSpan QueryTimeout(TimeSpan gossipInterval, int multiplier, int alive) =>
        gossipInterval * multiplier * CeilingLog10(alive + 1);

    private static int CeilingLog10(int value)
    {
        int digits = 0;
        for (long power = 1; power < value; power *= 10) digits++;
        return digits;
    }
}

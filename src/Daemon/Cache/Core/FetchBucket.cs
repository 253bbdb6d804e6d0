namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>A token bucket that delays callers instead of rejecting them. It refills at the current limits, which may change.</summary>
internal struct FetchBucket
{
    /// <summary>The maximum delay: longer than any caller waits, but within a timer's range.</summary>
    private static readonly TimeSpan s_longest = TimeSpan.FromDays(7);

    private double _taken;
    private TimeSpan _at;

    /// <summary>Takes a token and returns how long to wait until it is available.</summary>
    public TimeSpan Take(in CacheLimits limits, TimeSpan now)
    {
        if (double.IsPositiveInfinity(limits.FetchRate)) return TimeSpan.Zero;
        _taken = Math.Max(0, _taken - ((now - _at).TotalSeconds * limits.FetchRate)) + 1;
        _at = now;
        double missing = _taken - limits.FetchBurst;
        return TimeSpan.FromSeconds(Math.Clamp(missing / limits.FetchRate, 0, s_longest.TotalSeconds));
    }
}

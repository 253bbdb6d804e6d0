namespace Consul.Fast.Daemon.Datacenters;

/// <summary>Limits a log message to once per second, because many RPCs may fail for the same reason. Thread safe.</summary>
internal sealed class LogPause(TimeProvider time)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private long _last = long.MinValue;

    /// <summary>Returns true for one caller per period.</summary>
    public bool TryTake()
    {
        long now = time.GetTimestamp();
        long last = Volatile.Read(ref _last);
        if (last != long.MinValue && time.GetElapsedTime(last, now) < Period) return false;
        return Interlocked.CompareExchange(ref _last, now, last) == last;
    }
}

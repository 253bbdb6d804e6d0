namespace Consul.Fast.Net;

/// <summary>Limits how often a recurring message is logged. Thread safe.</summary>
public sealed class LogThrottle
{
    private const long Never = long.MinValue;

    private readonly TimeSpan _interval;
    private readonly TimeProvider _time;
    private readonly bool _restartsOnSuppression;

    /// <summary>The timestamp at which the current interval began.</summary>
    private long _start = Never;
    private string? _message;

    private LogThrottle(TimeSpan interval, TimeProvider time, bool restartsOnSuppression) =>
        (_interval, _time, _restartsOnSuppression) = (interval, time, restartsOnSuppression);

    /// <summary>Creates a throttle that logs at most one message per interval.</summary>
    public static LogThrottle OncePer(TimeSpan interval, TimeProvider time) => new(interval, time, restartsOnSuppression: false);

    /// <summary>Creates a throttle that logs the first occurrence, and no other until a minute has passed without any.</summary>
    public static LogThrottle OncePerSeries(TimeProvider time) => new(TimeSpan.FromMinutes(1), time, restartsOnSuppression: true);

    /// <summary>Creates a throttle for <see cref="ShouldLog(string)"/> that never repeats a message.</summary>
    public static LogThrottle OnChange(TimeProvider time) => OncePer(TimeSpan.MaxValue, time);

    /// <summary>Lets the next occurrence be logged. Call it when the problem has ended.</summary>
    public void Reset() => Volatile.Write(ref _start, Never);

    /// <summary>Like <see cref="ShouldLog()"/>, but a message that differs from the previous one is always logged.</summary>
    public bool ShouldLog(string message)
    {
        if (Interlocked.Exchange(ref _message, message) != message) Reset();
        return ShouldLog();
    }

    /// <summary>Records an occurrence, and returns whether the caller should log it.</summary>
    public bool ShouldLog()
    {
        long now = _time.GetTimestamp();
        long start = _restartsOnSuppression ? Interlocked.Exchange(ref _start, now) : Volatile.Read(ref _start);
        if (start != Never && _time.GetElapsedTime(start, now) < _interval) return false;
        return _restartsOnSuppression || Interlocked.CompareExchange(ref _start, now, start) == start;
    }
}

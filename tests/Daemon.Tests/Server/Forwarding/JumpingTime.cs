namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>
/// A fake clock that skips to the end of every delay, so that backoffs take no real time. <see cref="FakeTimeProvider"/> would need a
/// second task to advance it, which cannot tell when a delay begins.
/// </summary>
internal sealed class JumpingTime : TimeProvider
{
    private long _ticks;

    /// <summary>The number of delays so far.</summary>
    public int Pauses { get; private set; }

    public TimeSpan Elapsed => new(Volatile.Read(ref _ticks));

    /// <summary>Called at the start of each delay with its 1-based number.</summary>
    public Action<int>? OnPause { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Pauses++;
        OnPause?.Invoke(Pauses);
        Interlocked.Add(ref _ticks, dueTime.Ticks);
        return System.CreateTimer(callback, state, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}

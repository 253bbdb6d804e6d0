namespace Consul.Fast.Tests;

/// <summary>
/// A view of another clock whose wall time, monotonic time and timers can disagree. <see cref="FakeTimeProvider"/> cannot do this: it
/// derives all three from one value, and does not follow real time.
/// </summary>
internal sealed class SkewedTime(TimeProvider source) : TimeProvider
{
    private readonly long _start = source.GetTimestamp();
    private long _offsetTicks;

    /// <summary>The factor by which monotonic time and timers run faster than those of the source.</summary>
    public int Speed { get; init; } = 1;

    /// <summary>Creates the timers instead of the source, for example to keep a loop running while a fake clock is stopped.</summary>
    public TimeProvider? Timers { get; init; }

    public override long TimestampFrequency => source.TimestampFrequency;

    /// <summary>Returns a clock that runs 100 times faster than real time.</summary>
    public static SkewedTime Accelerated() => new(System) { Speed = 100 };

    /// <summary>Steps only the wall clock, as an operator or a time daemon might.</summary>
    public void StepWallClock(TimeSpan step) => Interlocked.Add(ref _offsetTicks, step.Ticks);

    public override DateTimeOffset GetUtcNow() => source.GetUtcNow().AddTicks(Volatile.Read(ref _offsetTicks));

    public override long GetTimestamp() => _start + ((source.GetTimestamp() - _start) * Speed);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        (Timers ?? source).CreateTimer(callback, state, Scale(dueTime), Scale(period));

    private TimeSpan Scale(TimeSpan time) => time > TimeSpan.Zero ? time / Speed : time;
}

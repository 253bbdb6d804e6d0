namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>A clock that only advances manually. Timers created from it run in real time.</summary>
internal sealed class ManualTime : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private long _ticks;
    private long _fault;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(Volatile.Read(ref _ticks) + Volatile.Read(ref _fault));

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    /// <summary>Steps only the wall clock, as an operator might.</summary>
    public void Step(TimeSpan time) => Interlocked.Add(ref _fault, time.Ticks);

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
}

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>A clock whose wall time can be stepped while it runs. Durations and timers are unaffected.</summary>
internal sealed class SteppedTime : TimeProvider
{
    private long _ticks;

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Volatile.Read(ref _ticks));

    public void Step(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
}

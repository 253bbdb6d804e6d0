namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>A clock that runs 100 times faster than real time, including its timers.</summary>
internal sealed class HurriedTime : TimeProvider
{
    private const int Factor = 100;

    private readonly long _began = System.GetTimestamp();

    /// <summary>The offset added to the wall clock time.</summary>
    public TimeSpan Fault { get; set; }

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Fault;

    public override long GetTimestamp() => _began + ((System.GetTimestamp() - _began) * Factor);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        System.CreateTimer(callback, state, Hurried(dueTime), Hurried(period));

    private static TimeSpan Hurried(TimeSpan time) => time > TimeSpan.Zero ? time / Factor : time;
}

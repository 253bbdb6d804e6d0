namespace Consul.Fast.Cluster.Tests;

/// <summary>One agent's view of a clock. As in a stopped process, time passes during a pause, and timers fire when it ends.</summary>
/// <param name="offset">Returns how far the agent's wall clock is ahead. Timers do not follow it.</param>
internal sealed class PausableClock(TimeProvider clock, Func<TimeSpan>? offset = null) : TimeProvider
{
    private readonly Lock _gate = new();
    private HashSet<Action>? _held;

    public override long TimestampFrequency => clock.TimestampFrequency;

    public override long GetTimestamp() => clock.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow() + (offset?.Invoke() ?? TimeSpan.Zero);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Action fire = () => callback(state);
        return clock.CreateTimer(_ => FireOrHold(fire), null, dueTime, period);
    }

    public void Pause()
    {
        lock (_gate) _held ??= [];
    }

    public void Resume()
    {
        HashSet<Action>? held;
        lock (_gate) (held, _held) = (_held, null);
        foreach (Action fire in held ?? []) ThreadPool.QueueUserWorkItem(_ => fire());
    }

    /// <summary>A periodic timer is held only once, however many periods the pause lasts.</summary>
    private void FireOrHold(Action fire)
    {
        lock (_gate)
        {
            _held?.Add(fire);
            if (_held is not null) return;
        }

        fire();
    }
}

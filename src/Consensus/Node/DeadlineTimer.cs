namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Wakes a loop at a single deadline with millisecond precision, because dev mode timeouts are too short for the shared timer wheel. Arming
/// does not allocate.
/// </summary>
internal sealed class DeadlineTimer : IDisposable
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    private readonly SerialLoop _loop;
    private readonly DeadlineItem _item = new();
    private readonly ITimer _timer;
    private TimeSpan? _armed;
    private int _posted;

    public DeadlineTimer(SerialLoop loop, TimeProvider time)
    {
        _loop = loop;
        _timer = RaftThread.CreateTimer(time, OnDue);
    }

    /// <summary>Schedules a <see cref="DeadlineItem"/> for a deadline, unless an earlier deadline is already armed.</summary>
    public void Arm(TimeSpan now, TimeSpan deadline)
    {
        if (_armed is { } armed && armed <= deadline) return;
        _armed = deadline;
        // Round up: if the timer fired early, the loop would have nothing to do and would rearm it.
        TimeSpan wait = deadline > now ? Millisecond * Math.Ceiling((deadline - now) / Millisecond) : TimeSpan.Zero;
        _timer.Change(wait, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called by the loop when it processes the item.</summary>
    /// <returns>How long ago the deadline passed.</returns>
    public TimeSpan Processed(TimeSpan now)
    {
        TimeSpan delay = now - (_armed ?? now);
        _armed = null;
        Volatile.Write(ref _posted, 0);
        return delay;
    }

    public void Dispose() => _timer.Dispose();

    private void OnDue()
    {
        // The item may still be queued from the previous deadline.
        if (Interlocked.Exchange(ref _posted, 1) == 0) _loop.PostInline(_item);
    }
}

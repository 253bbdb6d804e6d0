namespace Consul.Fast.Net.Timers;

/// <summary>
/// A process-wide timer wheel that multiplexes thousands of session, check and wait deadlines onto one OS timer. Scheduling and cancelling
/// take constant time and do not allocate, because entries are embedded in the waiting objects.
/// </summary>
/// <remarks>
/// Thread safe. <see cref="TimerEntry.OnTimer"/> runs on the wheel's thread, outside its lock, and must only queue work or run a few
/// instructions. Entries fire at most one <see cref="Resolution"/> late, and never early. The wheel sleeps until the earliest deadline.
/// </remarks>
public sealed class TimerWheel : IDisposable
{
    public static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(20);

    private const int SlotBits = 9;
    private const int SlotCount = 1 << SlotBits;
    private const int SlotMask = SlotCount - 1;
    private const long Never = long.MaxValue;

    /// <summary>How early a system timer may fire. Added to each sleep so that the wheel does not wake twice for one deadline.</summary>
    private static readonly TimeSpan SystemEarliness = TimeSpan.FromMilliseconds(4);

    private static readonly TimeSpan LongestSleep = TimeSpan.FromHours(1);
    private static readonly TimeSpan LongestDelay = TimeSpan.MaxValue / 2;

    private readonly Lock _gate = new();
    private readonly TimerEntry?[] _slots = new TimerEntry?[SlotCount];

    /// <summary>For each slot, a lower bound on its entries' due ticks.</summary>
    private readonly long[] _earliest = new long[SlotCount];
    private readonly ITimer _timer;
    private readonly TimeProvider _time;
    private readonly TimeSpan _earliness;
    private readonly long _start;

    /// <summary>The tick that the timer is set for.</summary>
    private long _wakeTick = Never;
    private int _scheduled;
    private bool _firing;
    private bool _disposed;

    public TimerWheel(TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        _earliness = _time == TimeProvider.System ? SystemEarliness : TimeSpan.Zero;
        _start = _time.GetTimestamp();
        Array.Fill(_earliest, Never);
        _timer = _time.CreateTimer(
            static state => ((TimerWheel)state!).OnWake(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The clock used for deadlines.</summary>
    public TimeProvider Time => _time;

    /// <summary>Number of scheduled entries.</summary>
    public int Scheduled
    {
        get
        {
            lock (_gate) return _scheduled;
        }
    }

    /// <summary>Schedules an entry, replacing its previous deadline if it has one.</summary>
    public void Schedule(TimerEntry entry, TimeSpan delay)
    {
        ArgumentNullException.ThrowIfNull(entry);
        lock (_gate)
        {
            if (_disposed) return;
            Unlink(entry);
            TimeSpan now = Elapsed;
            if (delay > LongestDelay) delay = LongestDelay;
            entry.DueTick = Math.Max(1, (long)Math.Ceiling((now + delay) / Resolution));
            Link(entry);
            // If entries are firing, that thread rearms the timer when it is done.
            if (entry.DueTick < _wakeTick && !_firing) SleepUntil(entry.DueTick, now);
        }
    }

    /// <summary>
    /// Cancels an entry. Returns true if it was pending and will not fire, or false if it has fired, is firing or was never scheduled.
    /// </summary>
    public bool Cancel(TimerEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        lock (_gate) return Unlink(entry);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            _timer.Dispose();
        }
    }

    private TimeSpan Elapsed => _time.GetElapsedTime(_start);

    private void OnWake()
    {
        TimerEntry? due;
        lock (_gate)
        {
            if (_disposed || _firing) return;
            _firing = true;
            due = TakeDue((long)(Elapsed / Resolution));
        }

        while (due is not null)
        {
            TimerEntry entry = due;
            due = entry.NextDue;
            entry.NextDue = null;
            entry.OnTimer();
        }

        lock (_gate)
        {
            _firing = false;
            _wakeTick = Never;
            long next = _earliest.Min();
            if (next != Never && !_disposed) SleepUntil(next, Elapsed);
        }
    }

    private void SleepUntil(long tick, TimeSpan now)
    {
        _wakeTick = tick;
        TimeSpan wait = (tick * Resolution) - now + _earliness;
        if (wait > TimeSpan.Zero) _timer.Change(wait < LongestSleep ? wait : LongestSleep, Timeout.InfiniteTimeSpan);
        // A fake clock would run a timer that is already due on this thread, which holds the lock.
        else ThreadPool.UnsafeQueueUserWorkItem(static wheel => wheel.OnWake(), this, preferLocal: false);
    }

    /// <summary>Removes and returns the due entries, oldest first.</summary>
    private TimerEntry? TakeDue(long now)
    {
        TimerEntry? due = null;
        for (int back = 0; back < SlotCount; back++)
        {
            long slot = (now - back) & SlotMask;
            if (_earliest[slot] <= now) due = TakeDue(slot, now, due);
        }

        return due;
    }

    private TimerEntry? TakeDue(long slot, long now, TimerEntry? due)
    {
        long earliest = Never;
        for (TimerEntry? entry = _slots[slot]; entry is not null;)
        {
            TimerEntry? next = entry.Next;
            if (entry.DueTick <= now)
            {
                Unlink(entry);
                entry.NextDue = due;
                due = entry;
            }
            else
            {
                earliest = Math.Min(earliest, entry.DueTick);
            }

            entry = next;
        }

        _earliest[slot] = earliest;
        return due;
    }

    private void Link(TimerEntry entry)
    {
        long slot = entry.DueTick & SlotMask;
        _earliest[slot] = Math.Min(_earliest[slot], entry.DueTick);
        ref TimerEntry? head = ref _slots[slot];
        entry.Previous = null;
        entry.Next = head;
        if (head is not null) head.Previous = entry;
        head = entry;
        _scheduled++;
    }

    private bool Unlink(TimerEntry entry)
    {
        if (entry.DueTick == 0) return false;
        long slot = entry.DueTick & SlotMask;
        if (entry.Previous is null) _slots[slot] = entry.Next;
        else entry.Previous.Next = entry.Next;
        if (_slots[slot] is null) _earliest[slot] = Never;
        if (entry.Next is not null) entry.Next.Previous = entry.Previous;
        entry.Next = null;
        entry.Previous = null;
        entry.DueTick = 0;
        _scheduled--;
        return true;
    }
}

/// <summary>Base class for objects that wait on a <see cref="TimerWheel"/>.</summary>
public abstract class TimerEntry
{
    internal TimerEntry? Next;
    internal TimerEntry? Previous;
    internal TimerEntry? NextDue;
    internal long DueTick;

    /// <summary>Called once per schedule, on the wheel's thread.</summary>
    protected internal abstract void OnTimer();
}

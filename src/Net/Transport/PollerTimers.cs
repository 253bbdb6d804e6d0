using System.Diagnostics;

namespace Consul.Fast.Net.Transport;

/// <summary>The one-shot timers of a <see cref="SocketPoller"/>. A poller has only a few, so they are scanned. Thread safe.</summary>
/// <param name="interrupt">Makes the poller call <see cref="PlanWait"/> again.</param>
internal sealed class PollerTimers(Action interrupt)
{
    private readonly Lock _gate = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private volatile Entry[] _entries = [];

    /// <summary>The end of the poller's current wait.</summary>
    private TimeSpan _wakeAt = TimeSpan.MaxValue;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_start);

    public ITimer Create(Action callback)
    {
        var entry = new Entry(this, callback);
        lock (_gate) _entries = [.. _entries, entry];
        return entry;
    }

    /// <summary>Returns the milliseconds until the next timer is due, or -1. Called by the poller before each wait.</summary>
    public int PlanWait()
    {
        if (_entries.Length == 0) return Timeout.Infinite;
        lock (_gate)
        {
            _wakeAt = TimeSpan.MaxValue;
            foreach (Entry entry in _entries)
            {
                if (entry.Due < _wakeAt) _wakeAt = entry.Due;
            }

            if (_wakeAt == TimeSpan.MaxValue) return Timeout.Infinite;
            return (int)Math.Clamp(Math.Ceiling((_wakeAt - Now).TotalMilliseconds), 0, int.MaxValue);
        }
    }

    /// <summary>Runs the callbacks that are due. Called by the poller after each wait.</summary>
    public void FireDue()
    {
        foreach (Entry entry in _entries)
        {
            lock (_gate)
            {
                if (entry.Due > Now) continue;
                entry.Due = TimeSpan.MaxValue;
            }

            entry.Callback();
        }
    }

    private void Change(Entry entry, TimeSpan delay)
    {
        lock (_gate)
        {
            entry.Due = delay == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : Now + delay;
            if (entry.Due >= _wakeAt) return;
        }

        interrupt();
    }

    private void Remove(Entry entry)
    {
        lock (_gate)
        {
            entry.Due = TimeSpan.MaxValue;
            _entries = Array.FindAll(_entries, other => other != entry);
            // Without timers, PlanWait returns early and does not update the field.
            if (_entries.Length == 0) _wakeAt = TimeSpan.MaxValue;
        }
    }

    private sealed class Entry(PollerTimers owner, Action callback) : ITimer
    {
        public Action Callback => callback;

        public TimeSpan Due { get; set; } = TimeSpan.MaxValue;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
            owner.Change(this, dueTime);
            return true;
        }

        public void Dispose() => owner.Remove(this);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

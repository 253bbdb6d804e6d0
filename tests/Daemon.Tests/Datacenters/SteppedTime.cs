namespace Consul.Fast.Daemon.Tests.Datacenters;

/// <summary>A manually advanced clock. Timers that are due fire synchronously when it is advanced.</summary>
internal sealed class SteppedTime : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];
    private long _ticks;

    public TimeSpan Elapsed => new(Volatile.Read(ref _ticks));

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public void Advance(TimeSpan time)
    {
        long now = Interlocked.Add(ref _ticks, time.Ticks);
        Entry[] due;
        lock (_gate)
        {
            due = [.. _entries.Where(entry => entry.Due <= now)];
            foreach (Entry entry in due) entry.Due = long.MaxValue;
        }

        foreach (Entry entry in due) entry.Run();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var entry = new Entry(this, () => callback(state));
        lock (_gate) _entries.Add(entry);
        entry.Change(dueTime, period);
        return entry;
    }

    private sealed class Entry(SteppedTime time, Action run) : ITimer
    {
        public long Due { get; set; } = long.MaxValue;

        public void Run() => run();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (time._gate) Due = dueTime == Timeout.InfiniteTimeSpan ? long.MaxValue : time.GetTimestamp() + dueTime.Ticks;
            return true;
        }

        public void Dispose()
        {
            lock (time._gate) time._entries.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

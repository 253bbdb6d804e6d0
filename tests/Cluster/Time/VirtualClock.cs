using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Consul.Fast.Cluster.Tests;

/// <summary>
/// A clock that jumps to its next timer whenever the process is idle. Computation and disk access take no virtual time, so a slow machine
/// cannot cause a timeout. Thread safe.
/// </summary>
internal sealed partial class VirtualClock : TimeProvider
{
    /// <summary>Timers are rounded up to this interval, so that one step fires many of them.</summary>
    private const long ResolutionTicks = 5 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long, in real time, the process may stay busy. It is then in a loop that never waits, or in a deadlock.</summary>
    private static readonly TimeSpan BusyLimit = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly SortedSet<VirtualTimer> _timers = new(Comparer<VirtualTimer>.Create(static (a, b) => a.Order.CompareTo(b.Order)));
    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow;
    private long _elapsedTicks;
    private long _skippedTicks;
    private long _scheduled;

    public TimeSpan Elapsed => TimeSpan.FromTicks(Volatile.Read(ref _elapsedTicks));

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _start.UtcTicks + Elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => _start + Elapsed + TimeSpan.FromTicks(Volatile.Read(ref _skippedTicks));

    /// <summary>Advances only the wall clock.</summary>
    public void Skip(TimeSpan time) => Interlocked.Add(ref _skippedTicks, time.Ticks);

    /// <summary>Advances the time in one step. The timers that become due fire once, however many periods have passed.</summary>
    public void Jump(TimeSpan time) => Interlocked.Add(ref _elapsedTicks, time.Ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Starts a task on the thread pool, and advances the clock on the calling thread until that task has completed.</summary>
    /// <exception cref="TimeoutException">The process stays busy, or the task waits for something that cannot happen.</exception>
    public Task Run(Func<Task> start)
    {
        ProcessActivity.Calibrate();
        var task = Task.Run(start);
        while (true)
        {
            WaitUntilIdle();
            if (task.IsCompleted) return task;
            if (!Step()) throw new TimeoutException($"deadlock at {Elapsed}: the process is idle, and no timer is pending");
        }
    }

    private void WaitUntilIdle()
    {
        long start = Stopwatch.GetTimestamp();
        while (!ProcessActivity.IsIdle)
        {
            TimeSpan waited = Stopwatch.GetElapsedTime(start);
            if (waited > BusyLimit) throw new TimeoutException($"the process stays busy at {Elapsed}: {ProcessActivity.Description}");
            // Most steps take far less than Thread.Sleep's minimum. Yielding would give a whole time slice to other processes.
            if (OperatingSystem.IsWindows()) Thread.Yield();
            else _ = SleepMicroseconds((uint)Math.Clamp(waited.TotalMicroseconds / 4, 20, 2000));
        }
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int SleepMicroseconds(uint duration);

    /// <summary>Advances to the earliest timer and fires all that are due. Returns false if there is no timer.</summary>
    private bool Step()
    {
        lock (_gate)
        {
            if (_timers.Min is not { } first) return false;
            Volatile.Write(ref _elapsedTicks, Math.Max(first.Order.Due, _elapsedTicks));
            while (_timers.Min is { } timer && timer.Order.Due <= _elapsedTicks)
            {
                Schedule(timer, timer.Period > TimeSpan.Zero ? timer.Period : Timeout.InfiniteTimeSpan);
                ThreadPool.UnsafeQueueUserWorkItem(timer, preferLocal: false);
            }

            return true;
        }
    }

    private void Schedule(VirtualTimer timer, TimeSpan delay)
    {
        _timers.Remove(timer);
        if (delay == Timeout.InfiniteTimeSpan) return;
        long due = (_elapsedTicks + delay.Ticks + ResolutionTicks - 1) / ResolutionTicks * ResolutionTicks;
        timer.Order = (due, ++_scheduled);
        _timers.Add(timer);
    }

    private sealed class VirtualTimer(VirtualClock clock, Action callback) : ITimer, IThreadPoolWorkItem
    {
        private bool _isDisposed;

        public (long Due, long Sequence) Order { get; set; }

        public TimeSpan Period { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            // The same limits as the runtime's timers.
            ArgumentOutOfRangeException.ThrowIfLessThan((long)dueTime.TotalMilliseconds, -1, nameof(dueTime));
            ArgumentOutOfRangeException.ThrowIfGreaterThan((long)dueTime.TotalMilliseconds, uint.MaxValue - 1, nameof(dueTime));
            lock (clock._gate)
            {
                if (_isDisposed) return false;
                Period = period;
                clock.Schedule(this, dueTime);
                return true;
            }
        }

        public void Execute() => callback();

        public void Dispose()
        {
            lock (clock._gate)
            {
                _isDisposed = true;
                clock.Schedule(this, Timeout.InfiniteTimeSpan);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

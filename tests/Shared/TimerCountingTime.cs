namespace Consul.Fast.Tests;

/// <summary>
/// A <see cref="FakeTimeProvider"/> that counts its pending timers, which the base class does not expose. A test can wait for the code
/// under test to set a timer before it advances the clock.
/// </summary>
internal sealed class TimerCountingTime : FakeTimeProvider
{
    private int _pending, _created;

    public int CreatedTimers => Volatile.Read(ref _created);

    public int PendingTimers => Volatile.Read(ref _pending);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new CountedTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        Interlocked.Increment(ref _created);
        return timer;
    }

    private ITimer CreateStoppedTimer(Action callback) =>
        base.CreateTimer(_ => callback(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private sealed class CountedTimer : ITimer
    {
        private readonly TimerCountingTime _time;
        private readonly ITimer _timer;
        private volatile bool _isPeriodic;
        private int _isPending;

        public CountedTimer(TimerCountingTime time, Action callback)
        {
            _time = time;
            _timer = time.CreateStoppedTimer(() =>
            {
                SetPending(_isPeriodic);
                callback();
            });
        }

        /// <summary>Counts the timer only after it is set. A timer that is due immediately has fired by then.</summary>
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _isPeriodic = period > TimeSpan.Zero;
            bool isChanged = _timer.Change(dueTime, period);
            SetPending(isChanged && (dueTime > TimeSpan.Zero || (dueTime == TimeSpan.Zero && _isPeriodic)));
            return isChanged;
        }

        public void Dispose()
        {
            _timer.Dispose();
            SetPending(false);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void SetPending(bool isPending)
        {
            int count = isPending ? 1 : 0;
            Interlocked.Add(ref _time._pending, count - Interlocked.Exchange(ref _isPending, count));
        }
    }
}

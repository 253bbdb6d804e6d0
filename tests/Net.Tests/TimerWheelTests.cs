using System.Diagnostics;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Net.Tests;

public sealed class TimerWheelTests : IDisposable
{
    private readonly TimerWheel _wheel = new();

    public void Dispose() => _wheel.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(45)]
    [InlineData(300)]
    public async Task Entry_fires_once_and_never_early(int milliseconds)
    {
        var entry = new Probe();
        var watch = Stopwatch.StartNew();
        _wheel.Schedule(entry, TimeSpan.FromMilliseconds(milliseconds));
        await entry.Fired.WaitAsync(Until.Deadline);
        Assert.True(watch.ElapsedMilliseconds >= milliseconds, $"after {watch.ElapsedMilliseconds} ms");
        Assert.Equal(1, entry.Count);
        Assert.Equal(0, _wheel.Scheduled);
    }

    [Fact]
    public async Task Cancelled_entry_never_fires()
    {
        var time = new FakeTimeProvider();
        using var wheel = new TimerWheel(time);
        var cancelled = new Probe();
        var later = new Probe();
        wheel.Schedule(cancelled, TimeSpan.FromMilliseconds(40));
        wheel.Schedule(later, TimeSpan.FromMilliseconds(120));
        Assert.True(wheel.Cancel(cancelled));
        Assert.False(wheel.Cancel(cancelled));
        time.Advance(TimeSpan.FromMilliseconds(120));
        await later.Fired.WaitAsync(Until.Deadline);
        Assert.Equal(0, cancelled.Count);
    }

    [Fact]
    public async Task Rescheduling_moves_the_deadline()
    {
        var time = new FakeTimeProvider();
        using var wheel = new TimerWheel(time);
        Probe entry = new(), earlier = new();
        wheel.Schedule(entry, TimeSpan.FromMilliseconds(20));
        wheel.Schedule(entry, TimeSpan.FromMilliseconds(200));
        wheel.Schedule(earlier, TimeSpan.FromMilliseconds(180));
        time.Advance(TimeSpan.FromMilliseconds(199));
        await earlier.Fired.WaitAsync(Until.Deadline);
        Assert.Equal((0, 1), (entry.Count, wheel.Scheduled));
        time.Advance(TimeSpan.FromMilliseconds(1));
        await entry.Fired.WaitAsync(Until.Deadline);
        Assert.Equal(1, entry.Count);
    }

    [Fact]
    public async Task Deadlines_beyond_one_wheel_rotation_do_not_fire_early()
    {
        var near = new Probe();
        var far = new Probe();
        _wheel.Schedule(far, TimerWheel.Resolution * 600);
        _wheel.Schedule(near, TimerWheel.Resolution * 88);
        await near.Fired.WaitAsync(Until.Deadline);
        Assert.Equal(0, far.Count);
        Assert.Equal(1, _wheel.Scheduled);
        Assert.True(_wheel.Cancel(far));
    }

    [Fact]
    public async Task Entries_schedule_themselves_again_from_their_own_callback()
    {
        var entry = new Repeater(_wheel, 5);
        _wheel.Schedule(entry, TimeSpan.Zero);
        await entry.Done.WaitAsync(Until.Deadline);
    }

    private sealed class Probe : TimerEntry
    {
        private readonly TaskCompletionSource _fired = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _count;

        public Task Fired => _fired.Task;

        public int Count => Volatile.Read(ref _count);

        protected internal override void OnTimer()
        {
            Interlocked.Increment(ref _count);
            _fired.TrySetResult();
        }
    }

    private sealed class Repeater(TimerWheel wheel, int times) : TimerEntry
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _left = times;

        public Task Done => _done.Task;

        protected internal override void OnTimer()
        {
            if (--_left == 0) _done.TrySetResult();
            else wheel.Schedule(this, TimeSpan.FromMilliseconds(1));
        }
    }
}

using System.Diagnostics;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

public sealed class PollerTimerTests
{
    [Fact]
    public async Task An_earlier_deadline_interrupts_the_wait_and_fires_on_the_poller()
    {
        using var poller = new SocketPoller("test");
        var fired = new TaskCompletionSource<SocketPoller?>(TaskCreationOptions.RunContinuationsAsynchronously);
        int otherRuns = 0;
        using ITimer distant = poller.CreateTimer(() => otherRuns++, TimeProvider.System);
        using ITimer stopped = poller.CreateTimer(() => otherRuns++, TimeProvider.System);
        using ITimer timer = poller.CreateTimer(() => fired.SetResult(SocketPoller.Current), TimeProvider.System);
        distant.Change(TimeSpan.FromHours(1), Timeout.InfiniteTimeSpan);
        timer.Change(TimeSpan.FromHours(2), Timeout.InfiniteTimeSpan);
        long start = Stopwatch.GetTimestamp();
        timer.Change(TimeSpan.FromMilliseconds(50), Timeout.InfiniteTimeSpan);
        Assert.Same(poller, await fired.Task.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.True(Stopwatch.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(50));
        Assert.Equal(0, otherRuns);
    }
}

using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Tests.Tasks;

public sealed class WaitsTests
{
    [Fact]
    public async Task A_limit_below_the_timer_resolution_still_waits()
    {
        var time = new FakeTimeProvider();
        var waiting = new TaskCompletionSource().Task.WaitAtMostAsync(TimeSpan.FromMicroseconds(300), time, CancellationToken.None);
        Assert.False(waiting.GetAwaiter().IsCompleted);

        time.Advance(TimeSpan.FromMilliseconds(1));
        await waiting;
    }
}

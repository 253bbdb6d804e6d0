using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Tests.Server.Forwarding;

namespace Consul.Fast.Daemon.Tests.Rpc;

public sealed class HoldTimerTests
{
    [Theory]
    [InlineData(8, 1, 500)]
    [InlineData(8, 5000, 500)]
    [InlineData(8, 20_000, 2000)]
    [InlineData(8, 200_000, 4000)]
    [InlineData(0, 20_000, 0)]
    public void Backoff_grows_with_the_number_of_waiters_within_the_hold_timeout(int holdSeconds, int pausing, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), HoldTimer.LongestPause(TimeSpan.FromSeconds(holdSeconds), pausing));

    [Fact]
    public async Task The_last_backoff_ends_at_the_hold_timeout()
    {
        var time = new JumpingTime();
        var held = new HoldTimer(TimeSpan.FromSeconds(7), time);
        while (!held.IsOver) await held.PauseAsync(CancellationToken.None);
        Assert.Equal(TimeSpan.FromSeconds(7), time.Elapsed);
    }
}

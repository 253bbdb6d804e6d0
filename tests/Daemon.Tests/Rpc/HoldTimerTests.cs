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
    public void A_crowd_tries_less_often_but_within_its_hold_time(int holdSeconds, int pausing, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), HoldTimer.LongestPause(TimeSpan.FromSeconds(holdSeconds), pausing));

    [Fact]
    public async Task The_last_pause_ends_with_the_hold_time()
    {
        var time = new JumpingTime();
        var held = new HoldTimer(TimeSpan.FromSeconds(7), time);
        while (!held.IsOver) await held.PauseAsync(CancellationToken.None);
        Assert.Equal(TimeSpan.FromSeconds(7), time.Elapsed);
    }
}

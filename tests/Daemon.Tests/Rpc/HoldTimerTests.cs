using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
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
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), HoldTimer.BackoffMax(TimeSpan.FromSeconds(holdSeconds), pausing));

    [Fact]
    public void Blocking_extends_the_hold_timeout_by_at_most_the_wait_time()
    {
        var time = new FakeTimeProvider();
        var held = new HoldTimer(TimeSpan.FromSeconds(7), time);
        var original = new DcSpecificRequest { MinQueryIndex = 5, MaxQueryTime = TimeSpan.FromSeconds(40) };
        DcSpecificRequest retry = InterruptAfterHalfAMinute(original);
        Assert.Equal((false, 10, 40), (held.IsOver, retry.MaxQueryTime.TotalSeconds, original.MaxQueryTime.TotalSeconds));
        InterruptAfterHalfAMinute(retry);
        Assert.True(held.IsOver);

        DcSpecificRequest InterruptAfterHalfAMinute(DcSpecificRequest request)
        {
            long sentAt = time.GetTimestamp();
            time.Advance(TimeSpan.FromSeconds(30));
            return held.Resume(request, sentAt);
        }
    }

    [Fact]
    public void Consistent_blocking_query_does_not_extend_the_hold_timeout()
    {
        var time = new FakeTimeProvider();
        var held = new HoldTimer(TimeSpan.FromSeconds(7), time);
        long sentAt = time.GetTimestamp();
        time.Advance(TimeSpan.FromSeconds(30));
        held.Resume(new DcSpecificRequest { MinQueryIndex = 5, RequireConsistent = true }, sentAt);
        Assert.True(held.IsOver);
    }

    [Fact]
    public async Task The_last_backoff_ends_at_the_hold_timeout()
    {
        var time = new JumpingTime();
        var held = new HoldTimer(TimeSpan.FromSeconds(7), time);
        while (!held.IsOver) await held.BackOffAsync(CancellationToken.None);
        Assert.Equal(TimeSpan.FromSeconds(7), time.Elapsed);
    }
}

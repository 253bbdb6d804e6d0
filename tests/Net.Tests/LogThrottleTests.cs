namespace Consul.Fast.Net.Tests;

public sealed class LogThrottleTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Continuous_occurrences_are_logged_once_per_interval() => Assert.Equal(
        [true, false, false, true, false, true], Occur(LogThrottle.OncePer(TimeSpan.FromSeconds(10), _time), 0, 0, 9, 1, 9, 1));

    [Fact]
    public void Series_is_logged_again_only_after_a_quiet_minute() =>
        Assert.Equal([true, false, false, true, false], Occur(LogThrottle.OncePerSeries(_time), 0, 59, 59, 61, 1));

    [Fact]
    public void Changed_message_is_logged_immediately_and_restarts_the_interval()
    {
        var throttle = LogThrottle.OncePer(TimeSpan.FromSeconds(10), _time);
        Assert.True(throttle.ShouldLog("a"));
        _time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal([false, true], [throttle.ShouldLog("a"), throttle.ShouldLog("b")]);
        _time.Advance(TimeSpan.FromSeconds(9));
        Assert.False(throttle.ShouldLog("b"));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(throttle.ShouldLog("b"));
    }

    [Fact]
    public void Unchanged_message_is_logged_again_only_after_a_reset()
    {
        var throttle = LogThrottle.OnChange(_time);
        Assert.True(throttle.ShouldLog("a"));
        _time.Advance(TimeSpan.FromDays(3650));
        Assert.False(throttle.ShouldLog("a"));
        throttle.Reset();
        Assert.Equal([true, false], [throttle.ShouldLog("a"), throttle.ShouldLog("a")]);
    }

    private bool[] Occur(LogThrottle throttle, params int[] delaySeconds) => Array.ConvertAll(delaySeconds, delay =>
    {
        _time.Advance(TimeSpan.FromSeconds(delay));
        return throttle.ShouldLog();
    });
}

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

    private bool[] Occur(LogThrottle throttle, params int[] delaySeconds) => Array.ConvertAll(delaySeconds, delay =>
    {
        _time.Advance(TimeSpan.FromSeconds(delay));
        return throttle.ShouldLog();
    });
}

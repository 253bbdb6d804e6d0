using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Net.Tests.GoCompat;

public sealed class GoDurationTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(99, 1)]
    [InlineData(250, 2)]
    [InlineData(-250, -2)]
    public void A_duration_below_one_tick_does_not_round_to_zero(long nanoseconds, long ticks) =>
        Assert.Equal(ticks, GoDuration.ToTimeSpan(nanoseconds).Ticks);

    [Theory]
    [InlineData("1h0m0s", 3600)]
    [InlineData("1.5s", 1.5)]
    [InlineData("90m", 5400)]
    [InlineData("250ms", 0.25)]
    [InlineData("1us", 0.000001)]
    [InlineData("-2s", -2)]
    [InlineData("+2s", 2)]
    [InlineData("1h.5m", 3630)]
    public void Valid_durations_are_parsed(string text, double seconds)
    {
        Assert.True(GoDuration.TryParse(text, out long nanoseconds, out _));
        Assert.Equal(seconds, nanoseconds / 1e9, 9);
    }

    [Theory]
    [InlineData("")]
    [InlineData("5")]
    [InlineData("s")]
    [InlineData("1x")]
    [InlineData("1..5s")]
    [InlineData(".s")]
    [InlineData("1s ")]
    [InlineData("99999999999999999h")]
    [InlineData("99999999999999999999999999999999999999999999h")]
    public void Invalid_durations_are_rejected(string text) => Assert.False(GoDuration.TryParse(text, out _, out _));
}

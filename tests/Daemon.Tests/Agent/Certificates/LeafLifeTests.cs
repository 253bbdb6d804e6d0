using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

public sealed class LeafLifeTests
{
    private static readonly DateTimeOffset Start = new(2026, 12, 18, 0, 0, 0, TimeSpan.Zero);
    private readonly LeafRenewal _renewal = new();

    [Theory]
    [InlineData(0, 60)]
    [InlineData(0.5, 75)]
    [InlineData(1, 90)]
    public void Renewal_comes_between_60_and_90_percent(double chance, int hours)
    {
        _renewal.Accept(Certificate(100), "a", Start, chance);
        Assert.Equal(Start.AddHours(hours), _renewal.DueAt("a", Start, chance, atOnce: true), TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void New_root_triggers_renewal_within_30_seconds_or_immediately()
    {
        _renewal.Accept(Certificate(100), "a", Start, 0);
        DateTimeOffset due = _renewal.DueAt("b", Start, 0.5, atOnce: false);
        Assert.Equal(Start.AddSeconds(15), due);
        // The renewal time is stable across calls.
        Assert.Equal(due, _renewal.DueAt("b", Start.AddSeconds(3), 0.9, atOnce: false));
        Assert.Equal(Start, _renewal.DueAt("b", Start, 0.9, atOnce: true));
        Assert.Equal(Start.AddHours(60), _renewal.DueAt("", Start, 0.9, atOnce: true));
    }

    [Fact]
    public void Rejections_delay_the_next_attempt()
    {
        _renewal.Accept(Certificate(100), "a", Start, 0);
        DateTimeOffset late = Start.AddHours(99);
        Assert.True(_renewal.DueAt("a", late, 0, atOnce: true) <= late);
        _renewal.PutOff(late, 0.5);
        Assert.Equal(late.AddSeconds(30), _renewal.DueAt("a", late, 0, atOnce: true));
        _renewal.PutOff(late.AddSeconds(30), 0.5);
        Assert.Equal(late.AddSeconds(45), _renewal.DueAt("a", late, 0, atOnce: true));
    }

    [Fact]
    public void Certificate_from_the_future_is_replaced_only_by_an_earlier_one()
    {
        _renewal.Accept(Certificate(100), "a", Start, 0);
        _renewal.PutOff(Start, 0.5);
        Assert.Equal(Start.AddHours(60), _renewal.DueAt("a", Start, 0, atOnce: false));

        DateTimeOffset corrected = Start.AddHours(-5);
        Assert.Equal(corrected, _renewal.DueAt("a", corrected, 0, atOnce: false));
        Assert.False(_renewal.IsUseless(Certificate(100, startHours: -5), "a", corrected));
        Assert.False(_renewal.IsUseless(Certificate(100, startHours: 1), "b", corrected));
        Assert.True(_renewal.IsUseless(Certificate(100, startHours: 1), "a", corrected));
        _renewal.Discard(corrected, 0);
        Assert.Equal(corrected.AddSeconds(30), _renewal.DueAt("a", corrected, 0, atOnce: false));
    }

    private static IssuedCert Certificate(int hours, int startHours = 0) => new()
    {
        ValidAfter = GoTime.From(Start.UtcDateTime.AddHours(startHours)),
        ValidBefore = GoTime.From(Start.UtcDateTime.AddHours(hours)),
    };
}

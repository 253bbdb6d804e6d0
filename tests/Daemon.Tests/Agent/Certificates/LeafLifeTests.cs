using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

public sealed class LeafLifeTests
{
    private static readonly DateTimeOffset Start = new(2026, 12, 18, 0, 0, 0, TimeSpan.Zero);
    private readonly LeafLife _life = new();

    [Theory]
    [InlineData(0, 60)]
    [InlineData(0.5, 75)]
    [InlineData(1, 90)]
    public void Renewal_comes_between_60_and_90_percent(double chance, int hours)
    {
        _life.Accept(Certificate(100), "a", Start, chance);
        Assert.Equal(Start.AddHours(hours), _life.DueAt("a", Start, chance, atOnce: true), TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void New_root_renews_within_half_a_minute_or_at_once()
    {
        _life.Accept(Certificate(100), "a", Start, 0);
        DateTimeOffset due = _life.DueAt("b", Start, 0.5, atOnce: false);
        Assert.Equal(Start.AddSeconds(15), due);
        // The moment stays, however often it is asked for.
        Assert.Equal(due, _life.DueAt("b", Start.AddSeconds(3), 0.9, atOnce: false));
        Assert.Equal(Start, _life.DueAt("b", Start, 0.9, atOnce: true));
        Assert.Equal(Start.AddHours(60), _life.DueAt("", Start, 0.9, atOnce: true));
    }

    [Fact]
    public void Refusals_move_the_next_attempt_away()
    {
        _life.Accept(Certificate(100), "a", Start, 0);
        DateTimeOffset late = Start.AddHours(99);
        Assert.True(_life.DueAt("a", late, 0, atOnce: true) <= late);
        _life.PutOff(late, 0.5);
        Assert.Equal(late.AddSeconds(30), _life.DueAt("a", late, 0, atOnce: true));
        _life.PutOff(late.AddSeconds(30), 0.5);
        Assert.Equal(late.AddSeconds(45), _life.DueAt("a", late, 0, atOnce: true));
    }

    private static IssuedCert Certificate(int hours) => new()
    {
        ValidAfter = GoTime.Of(Start.UtcDateTime),
        ValidBefore = GoTime.Of(Start.UtcDateTime.AddHours(hours)),
    };
}

using Consul.Fast.Daemon.Checks.External;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class LockTurnsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly LockTurns _turns;

    public LockTurnsTests() => _turns = new LockTurns(_time);

    [Fact]
    public void Turns_grow_to_a_limit_and_start_over_after_a_success_or_a_break()
    {
        Assert.Equal([15, 30, 60, 120, 240, 240], Enumerable.Range(0, 6).Select(_ => MeasureTurn()).ToArray());

        _turns.Reset();
        Assert.Equal((15, 30), (MeasureTurn(), MeasureTurn()));

        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(15, MeasureTurn());
    }

    private int MeasureTurn()
    {
        int seconds = 0;
        for (; !_turns.Observe(allFail: true); seconds++) _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(_turns.IsOffering);
        _time.Advance(LockTurns.Offer);
        return seconds;
    }
}

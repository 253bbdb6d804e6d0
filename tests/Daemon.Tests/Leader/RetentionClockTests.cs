using Consul.Fast.Daemon.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

public sealed class RetentionClockTests : IDisposable
{
    private readonly FakeTimeProvider _true = new();
    private readonly SkewedTime _host;
    private readonly RetentionClock _clock;
    private readonly ITimer _sampling;

    public RetentionClockTests()
    {
        _host = new SkewedTime(_true);
        _clock = new RetentionClock(_host, NullLogger.Instance);
        _sampling = _clock.StartSampling();
    }

    private double HoursAhead => (_clock.GetUtcNow() - _true.GetUtcNow().UtcDateTime).TotalHours;

    public void Dispose() => _sampling.Dispose();

    [Fact]
    public void Each_forward_step_takes_effect_after_its_own_delay()
    {
        StepAndWait(stepHours: 100, waitHours: 10);
        StepAndWait(stepHours: 50, waitHours: 13);
        Assert.Equal(0, HoursAhead);
        StepAndWait(stepHours: 0, waitHours: 2);
        Assert.Equal(100, HoursAhead);
        StepAndWait(stepHours: 0, waitHours: 10);
        Assert.Equal(150, HoursAhead);
    }

    [Fact]
    public void Correction_restarts_the_delay_even_if_no_caller_reads_the_clock()
    {
        StepAndWait(stepHours: 100, waitHours: 20);
        Assert.Equal(0, HoursAhead);
        StepAndWait(stepHours: -100, waitHours: 10);
        StepAndWait(stepHours: 100, waitHours: 20);
        Assert.Equal(0, HoursAhead);
    }

    [Fact]
    public void Backward_step_takes_effect_immediately()
    {
        StepAndWait(stepHours: -3, waitHours: 0);
        Assert.Equal(-3, HoursAhead);
    }

    [Fact]
    public void Drift_is_followed()
    {
        for (int i = 0; i < 100; i++) StepAndWait(stepHours: 0.001, waitHours: 1);
        Assert.Equal(_host.GetUtcNow().UtcDateTime, _clock.GetUtcNow());
    }

    private void StepAndWait(double stepHours, int waitHours)
    {
        _host.StepWallClock(TimeSpan.FromHours(stepHours));
        for (int minute = 0; minute < 60 * waitHours; minute++) _true.Advance(TimeSpan.FromMinutes(1));
    }
}

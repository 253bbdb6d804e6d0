using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The steps and the verdict of <c>bench -ramp</c>, with a workload that fails above a capacity.</summary>
public sealed class BenchRampTests : IDisposable
{
    private const string Survey = "GET /v1/operator/servers";

    private readonly StubAgent _agent = new();
    private readonly CancellationTokenSource _interrupt = new();

    public void Dispose()
    {
        _agent.Dispose();
        _interrupt.Dispose();
    }

    [Theory]
    [InlineData(1000, 2999, new long[] { 1000, 2000, 4000, 3000, 2500, 2750 }, "Held 2,750 units with a p99 of 1.0 ms; at 3,000, ")]
    [InlineData(1, 2, new long[] { 1, 2, 4, 3 }, "Held 2 units with a p99 of 1.0 ms; at 3, ")]
    [InlineData(1000, 300, new long[] { 1000, 500, 250, 375, 312, 281 }, "Held 281 units with a p99 of 1.0 ms; at 312, ")]
    [InlineData(5, 0, new long[] { 5, 2, 1 }, "No step held; at 1, ")]
    public async Task Last_step_is_bisected(long first, long capacity, long[] loads, string verdict)
    {
        BenchOutcome outcome = await RampAsync(first, capacity, static step => step);

        Assert.Equal(loads, outcome.Steps.OrderBy(static step => step.Start).Select(static step => step.Load));
        Assert.Equal(loads.Order(), outcome.Steps.Select(static step => step.Load));
        Assert.Equal(
            verdict + "1 of the requests failed (status 503: busy). The cause is unknown: the servers do not report their load.",
            outcome.Summary);
    }

    [Theory]
    [InlineData(400, null)]
    [InlineData(399, "the starting load of 400 units did not hold: 1 of the requests failed (status 503: busy)")]
    [InlineData(0, "1 of the requests failed (status 503: busy)")]
    public async Task Ramp_fails_if_its_first_step_does(long capacity, string? problem) =>
        Assert.Equal(problem, (await RampAsync(400, capacity, static step => step)).Problem);

    [Fact]
    public async Task Ramp_stops_lowering_a_load_at_which_nothing_succeeds()
    {
        BenchOutcome outcome = await RampAsync(1000, 0, static step => step with { Tally = new BenchTally() });

        Assert.Equal([500, 1000], outcome.Steps.Select(static step => step.Load));
    }

    [Fact]
    public async Task Interrupted_bisection_still_names_the_failure()
    {
        BenchOutcome outcome = await RampAsync(100, 199, step =>
        {
            if (step.Load == 150) _interrupt.Cancel();
            return step;
        });

        Assert.Matches(@"^Held 100 .*; at 200, 1 of the requests failed .*; at 150, the run was interrupted\.", outcome.Summary);
    }

    [Fact]
    public async Task Verdict_names_the_limits_of_the_generator()
    {
        _agent.Respond(Survey, """[{"ID":"a","Voter":true,"Report":{"RecentLoad":{"SyncMilliseconds":1}}}]""");

        BenchOutcome outcome = await RampAsync(
            2, 1, static step => step with { ConnectionLimit = "it had 4", Usage = step.Usage with { OwnDelay = step.Usage.Elapsed } });

        Assert.EndsWith(
            "busy), but bench itself was short of CPU time, and it had 4. The servers report no bottleneck.", outcome.Summary,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verdict_and_single_run_name_the_cause_that_the_servers_report()
    {
        _agent.Respond(Survey, """[{"ID":"a","Voter":true,"Report":{"RecentLoad":{"SyncMilliseconds":2000,"CommitMilliseconds":2100}}}]""");

        BenchOutcome outcome = await RampAsync(1, 0, static step => step);

        Assert.Contains("busy). Likely cause: writes take 2.1 s, because syncs take 2.0 s", outcome.Summary, StringComparison.Ordinal);
        Assert.Contains("\ncause     writes take 2.1 s, ", BenchText.Format(outcome with { Summary = null }), StringComparison.Ordinal);
        Assert.Equal("Disk", BenchJson.CreateReport(outcome).Ramp!.Steps[0].Cause!.Bottlenecks[0].Kind);
    }

    private async Task<BenchOutcome> RampAsync(long first, long capacity, Func<BenchResult, BenchResult> change)
    {
        var set = new FlagSet();
        var flags = new BenchFlags(set);
        Assert.True(set.TryParse(["-ramp", $"-rate={first}", "-grace=1m"], out _));
        Assert.True(ConsulClient.TryCreate(new ClientSettings { Address = _agent.Address }, out ConsulClient? created, out _));
        using ConsulClient client = created!;
        client.Interrupted = _interrupt.Token;
        var target = new BenchTarget(client, flags, isStale: false);
        await using var workload = new LimitedWorkload(target, capacity, change);
        return await new BenchSeries(target, workload).ExecuteAsync();
    }

    private sealed class LimitedWorkload(BenchTarget target, long capacity, Func<BenchResult, BenchResult> change)
        : Workload(target, new BenchData(target))
    {
        public override string Title => "a test";

        public override string Unit => "units";

        public override Task<BenchResult> MeasureAsync(long load, BenchTally tally)
        {
            tally.AddSuccess(TimeSpan.FromMilliseconds(1));
            if (load > capacity) tally.AddFailure(Rejection.Describe(503, "busy"));
            return Task.FromResult(change(new BenchResult(4, load, tally, new StepUsage(TimeSpan.FromSeconds(1), default, default))));
        }
    }
}

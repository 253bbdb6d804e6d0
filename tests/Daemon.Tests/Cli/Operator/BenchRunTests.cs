using System.Text;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>How <c>bench</c> counts requests and judges a step.</summary>
public sealed class BenchRunTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(1, 200)]
    [InlineData(7, 10_000_000)]
    public async Task Stall_at_the_end_counts_every_scheduled_request(int connections, long rate)
    {
        int sent = 0;
        BenchTally tally = await RunAsync(connections, rate, grace: s_second / 10, async cancellation =>
        {
            if (Interlocked.Increment(ref sent) > 10) await Task.Delay(Timeout.Infinite, cancellation);
            return null;
        });

        Assert.InRange(tally.Successes, 0, 10);
        Assert.Equal((rate / 2, rate / 2), (tally.Successes + tally.Failures.Values.Sum(), tally.Latencies.Count));
        Assert.InRange(tally.Latencies.At(0.9), 300_000_000, long.MaxValue);
    }

    [Fact]
    public async Task Rejections_are_neither_throughput_nor_latency()
    {
        int sent = 0;
        BenchTally tally = await RunAsync(1, 40, grace: TimeSpan.FromHours(1), _ => new(sent++ % 4 == 0 ? null : "status 429"));

        Assert.Equal((5, 5), (tally.Successes, tally.Latencies.Count));
        Assert.Equal([new("status 429", 15)], tally.Failures);
    }

    /// <summary>No response is sent until the expected number of requests are in flight.</summary>
    [Theory]
    [InlineData(100, 20)]
    [InlineData(5, 5)]
    public async Task Overdue_requests_get_connections_up_to_a_limit(int limit, int expected)
    {
        var busy = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int connections = 1, sent = 0;
        var tally = new BenchTally();
        var plan = new BenchPlan
        {
            Exchanges = [ExchangeAsync],
            Duration = TimeSpan.FromHours(1),
            Grace = TimeSpan.FromMinutes(2),
            Rate = 200,
            AddConnections = (count, _) =>
            {
                int added = busy.Task.IsCompleted ? 0 : Math.Min(count, limit - connections);
                connections += added;
                return Task.FromResult<IReadOnlyList<BenchExchange>>([.. Enumerable.Repeat<BenchExchange>(ExchangeAsync, added)]);
            },
        };
        using var end = new CancellationTokenSource();

        Task running = new BenchRun(plan, tally).ExecuteAsync(end.Token);
        await busy.Task.WaitAsync(TimeSpan.FromSeconds(30));
        await end.CancelAsync();
        await running;

        Assert.InRange(connections, expected, limit);
        Assert.Equal((sent, 0), (tally.Successes, tally.Failures.Count));

        async ValueTask<string?> ExchangeAsync(CancellationToken cancellation)
        {
            if (Interlocked.Increment(ref sent) == expected) busy.SetResult();
            await busy.Task.WaitAsync(cancellation);
            return null;
        }
    }

    [Theory]
    [InlineData(360, 200, 200, true)]
    [InlineData(180, 200, 200, false)]
    [InlineData(360, 5, 400, false)]
    [InlineData(360, 2000, 2000, false)]
    public void Connections_are_the_limit_only_if_they_are_busy_and_the_cluster_is_not(long rate, int fastest, int slowest, bool isLimited)
    {
        var tally = new BenchTally();
        foreach (int time in (int[])[fastest, slowest]) tally.AddSuccess(s_second + TimeSpan.FromMilliseconds(time), queued: s_second);
        var step = new BenchResult(Connections: 64, rate, tally, new StepUsage(s_second, default, default));

        Assert.Equal(isLimited, RequestWorkload.IsConnectionLimited(step, maxP99: 1_000_000_000));
    }

    [Fact]
    public void Timeline_of_any_length_is_bounded_and_complete() => Gen.Int[0, 3_600_000].Array[1, 300].Holds(static seconds =>
    {
        var timeline = new LatencyTimeline();
        foreach (int second in seconds)
        {
            LatencyTimeline.Interval interval = timeline.GetInterval(second * s_second);
            (interval.Successes, interval.Failures) = (interval.Successes + 1, interval.Failures + 2);
            interval.Latencies.Add(second * 1000L);
        }

        BenchTimeline report = timeline.CreateReport([]);
        Assert.InRange(report.Intervals.Count, 1, LatencyTimeline.IntervalsMax);
        Assert.Equal(
            seconds.GroupBy(second => second * 10L / (long)Math.Round(report.IntervalSeconds * 10)).OrderBy(static same => same.Key)
                .Select(static same => (same.LongCount(), 2 * same.LongCount(), (double)same.Max())),
            report.Intervals.Select(static interval => (interval.Requests, interval.Failures, interval.MaxMicroseconds)));
    }, rounds: 10);

    [Theory]
    [InlineData(null, 0, 240, null)]
    [InlineData(null, 0, 239, "the p99 was 240 ms")]
    [InlineData(null, 1, 240, "the cluster held an election")]
    [InlineData("status 500", 0, 240, "1 of the requests failed (status 500)")]
    [InlineData(BenchRun.NotSent, 0, 240, "the rate was missed, with 1 per second on 4 connections")]
    public void Step_holds_without_failures_elections_and_a_high_p99(string? failure, long elections, long maxP99, string? problem)
    {
        BenchResult step = CreateStep(new StepUsage(s_second, default, default)) with { Elections = elections };
        if (failure is not null) step.Tally.AddFailure(failure);

        Assert.Equal(problem, BenchSeries.FindProblem(step, maxP99 * 1_000_000, allowsElections: false));
    }

    [Theory]
    [InlineData(0.5, 0.1, false)]
    [InlineData(0.9, 0, true)]
    [InlineData(0.1, 0.3, true)]
    public void Busy_or_delayed_generator_is_reported(double cpu, double delay, bool isLimited)
    {
        BenchResult step = CreateStep(new StepUsage(s_second, cpu * Environment.ProcessorCount * s_second, delay * s_second));

        Assert.Equal(isLimited, BenchText.Format(new("", "", [step], null)).Contains(BenchText.GeneratorLimit, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Lost_or_changed_leader_is_one_election()
    {
        using var agent = new StubAgent();
        var set = new FlagSet();
        var flags = new BenchFlags(set);
        Assert.True(set.TryParse(["-grace=1m"], out _));
        Assert.True(ConsulClient.TryCreate(new ClientSettings { Address = agent.Address }, out ConsulClient? created, out _));
        using ConsulClient client = created!;
        int observed = 0;
        var counter = new ElectionCounter(new BenchTarget(client, flags, isStale: false), () => observed++);

        foreach ((string leader, long elections) in new[] { ("a", 0), ("a", 0), ("b", 1), ("", 1), ("b", 0) })
        {
            BenchResult step = await counter.ObserveAsync(() =>
            {
                agent.Respond("GET /v1/status/leader", $"\"{leader}\"");
                return Task.FromResult(CreateStep(new StepUsage(s_second, default, default)));
            });
            Assert.Equal(elections, step.Elections);
        }

        Assert.Equal(2, observed);
    }

    [Fact]
    public void Counting_request_changes_only_its_digits() => Gen.Int[1, 2000].Holds(static count =>
    {
        var request = new CountingRequest(Encode);
        for (int i = 1; i < count; i++) request.Advance();
        Assert.Equal(Encode(string.Concat($"{count:D6}".Reverse())), request.Advance());

        static byte[] Encode(string digits) => Encoding.ASCII.GetBytes($"000000/{digits[..2]}?flags=1{digits[2..]} 111111");
    });

    private static BenchResult CreateStep(StepUsage usage)
    {
        var tally = new BenchTally();
        tally.AddSuccess(TimeSpan.FromMilliseconds(240));
        return new BenchResult(Connections: 4, Rate: 2, tally, usage);
    }

    private static async Task<BenchTally> RunAsync(int connections, long rate, TimeSpan grace, BenchExchange exchange)
    {
        var tally = new BenchTally();
        BenchExchange[] exchanges = [.. Enumerable.Repeat(exchange, connections)];
        var plan = new BenchPlan { Exchanges = exchanges, Duration = s_second / 2, Grace = grace, Rate = rate };
        await new BenchRun(plan, tally).ExecuteAsync(CancellationToken.None);
        return tally;
    }
}

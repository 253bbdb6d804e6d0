using System.Text;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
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
        var counter = new ElectionCounter(new BenchTarget(client, flags, isStale: false));

        foreach ((string leader, long elections) in new[] { ("a", 0), ("a", 0), ("b", 1), ("", 1), ("b", 0) })
        {
            BenchResult step = await counter.ObserveAsync(() =>
            {
                agent.Respond("GET /v1/status/leader", $"\"{leader}\"");
                return Task.FromResult(CreateStep(new StepUsage(s_second, default, default)));
            });
            Assert.Equal(elections, step.Elections);
        }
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

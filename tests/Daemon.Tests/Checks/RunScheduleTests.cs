using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class RunScheduleTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    /// <summary>Each result is a success or a failure, in lower case if it is below its threshold.</summary>
    [Theory]
    [InlineData("SSF", "6 11 11")]
    [InlineData("FFSFF", "1 2 6 11 11")]
    [InlineData("FFFFFF", "1 2 4 8 6 11")]
    [InlineData("ffFF", "11 11 1 2")]
    [InlineData("FssS", "1 11 11 6")]
    public void Check_is_retried_until_its_first_success_without_shortening_a_threshold(string results, string seconds)
    {
        var schedule = new RunSchedule(11 * s_second, s_second);
        Assert.Equal(seconds, string.Join(' ', results.Select(result =>
        {
            schedule.Record(result is 'S' or 's', char.IsLower(result));
            return schedule.PlanNext(chance: 0.5).TotalSeconds;
        })));
    }

    [Fact]
    public void Checks_that_start_together_spread_over_their_interval()
    {
        var random = new Random(Samples.Seed);
        int[] runsPerSecond = new int[30];
        for (int i = 0; i < 200; i++)
        {
            var schedule = new RunSchedule(runsPerSecond.Length * s_second, s_second);
            schedule.Record(isSuccess: true, isBelowThreshold: false);
            runsPerSecond[(int)schedule.PlanNext(random.NextDouble()).TotalSeconds]++;
        }

        Assert.InRange(runsPerSecond.Max(), 1, 25);
    }

    [Fact]
    public async Task Service_is_probed_after_a_slow_start_and_before_its_deregistration()
    {
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        target.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var agent = new AgentHarness();
        var check = new CheckType
        {
            Tcp = $"{target.LocalEndPoint}",
            IntervalNs = 1000 * GoDuration.Hour,
            TimeoutNs = 1000 * GoDuration.Hour,
            DeregisterCriticalServiceAfterNs = GoDuration.Minute,
        };
        Assert.Null(agent.AddService(new ServiceDefinition { Name = "slow", Checks = [check] }));
        Assert.Null(agent.AddService(new ServiceDefinition { Name = "dead", Checks = [check with { Tcp = "without-port" }] }));
        await agent.Time.AdvanceUntil(s_second, () => agent.Check("service:slow").Output.Length > 0);
        target.Listen();
        await agent.Time.AdvanceUntil(s_second, IsPassing);

        // The service has recovered from a failure since its last run.
        agent.Agent.State.UpdateCheck("service:slow", CheckStatus.Critical, "");
        agent.Host.Start();
        await agent.Time.AdvanceUntil(30 * s_second, () => IsPassing() && !agent.Agent.State.ServiceExists("dead"));

        bool IsPassing() => agent.Check("service:slow").Status == CheckStatus.Passing;
    }
}

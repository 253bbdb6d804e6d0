using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Cluster.Tests.Faults.Mesh;
using Consul.Fast.Cluster.Tests.Faults.Peering;
using Consul.Fast.Cluster.Tests.Faults.Workloads;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Runs the workloads under every fault. The README describes the run and its environment variables.</summary>
public sealed class FaultRunTests(ITestOutputHelper output)
{
    private const int DefaultSeed = 1;
    private const string SeedVariable = "CONSUL_FAST_FAULT_SEED", RepeatsVariable = "CONSUL_FAST_FAULT_REPEATS";

    private delegate Task Rounds(Deployment deployment, RunHistory history, Random random, int seed);

    [Fact]
    [Trait("Suite", "Long")]
    public Task Cluster_keeps_its_guarantees_under_random_faults() => RunSeedsAsync(hasDefaults: false, RunFaultsAsync);

    [Fact]
    [Trait("Suite", "Long")]
    public Task Cluster_with_default_lifetimes_outlasts_wrong_clocks_and_downtimes() => RunSeedsAsync(hasDefaults: true, RunCalendarAsync);

    [Fact]
    [Trait("Suite", "Long")]
    public Task Repeatable_requests_end_in_time_while_a_quorum_is_healthy() => RunSeedsAsync(hasDefaults: true, RunSilencesAsync);

    [Fact]
    [Trait("Suite", "Long")]
    public Task Failover_holds_when_single_links_fail_or_servers_stop() => RunSeedsAsync(hasDefaults: true, RunPartialFaultsAsync);

    private static int? ReadSetting(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private static async Task RunFaultsAsync(Deployment deployment, RunHistory history, Random random, int seed)
    {
        await deployment.PrepareAbsentClientAsync();
        int number = 0;
        foreach (Fault[] faults in FaultSchedule.Draw(random))
        {
            using var round = new Round(deployment, history, number++, faults, random.Next());
            await round.RunAsync(FaultSchedule.CreateWorkloads(round, turn: seed + number));
        }

        using var last = new Round(deployment, history, number, FaultSchedule.CreateMeshFaults(), random.Next());
        await last.RunAsync([.. FaultSchedule.CreateMeshWorkloads(last), new PeeringWorkload(last), new ReturningClientWorkload(last)]);
    }

    private static async Task RunCalendarAsync(Deployment deployment, RunHistory history, Random random, int seed)
    {
        int number = 0;
        foreach (Fault fault in FaultSchedule.DrawCalendar(random))
        {
            using var round = new Round(deployment, history, number++, [fault], random.Next());
            await round.RunAsync(FaultSchedule.CreateCalendarWorkloads(round));
        }
    }

    private static async Task RunSilencesAsync(Deployment deployment, RunHistory history, Random random, int seed)
    {
        int number = 0;
        foreach (Fault fault in FaultSchedule.DrawSilences(random))
        {
            using var round = new Round(deployment, history, number++, [fault], random.Next());
            await round.RunAsync([new RegisterWorkload(round), new ExactlyOnceWorkload(round)]);
        }
    }

    private static async Task RunPartialFaultsAsync(Deployment deployment, RunHistory history, Random random, int seed)
    {
        int number = 0;
        foreach (Fault[] faults in FaultSchedule.DrawPartialFaults(random))
        {
            using var round = new Round(deployment, history, number++, faults, random.Next());
            await round.RunAsync(FaultSchedule.CreatePartialFaultWorkloads(round));
        }
    }

    private async Task RunSeedsAsync(bool hasDefaults, Rounds rounds)
    {
        int? minutes = ReadSetting("CONSUL_FAST_FAULT_MINUTES");
        int seed = ReadSetting(SeedVariable) ?? (minutes is null ? DefaultSeed : Random.Shared.Next(1_000_000_000));
        int? repeats = ReadSetting(RepeatsVariable);
        Assert.True(repeats is null or > 0, $"{RepeatsVariable} must be at least 1");
        Assert.True(repeats is null || minutes is null, $"set either {RepeatsVariable} or CONSUL_FAST_FAULT_MINUTES");
        var elapsed = Stopwatch.StartNew();
        do
        {
            await RepeatSeedAsync(seed++, repeats ?? 1, hasDefaults, rounds);
        }
        while (elapsed.Elapsed.TotalMinutes < minutes);
    }

    /// <summary>Continues after a failure, because the share of failed runs shows how many runs a fix must pass.</summary>
    private async Task RepeatSeedAsync(int seed, int repeats, bool hasDefaults, Rounds rounds)
    {
        List<InvalidOperationException> failures = [];
        for (int run = 1; run <= repeats; run++)
        {
            string name = repeats == 1 ? $"seed {seed}" : $"seed {seed}, run {run} of {repeats}";
            try
            {
                string summary = "";
                await VirtualCluster.RunAsync(seed, async cluster => summary = await RunAsync(cluster, seed, hasDefaults, rounds));
                output.WriteLine($"{name}: passed, {summary}");
            }
            catch (InvalidOperationException ex)
            {
                output.WriteLine($"{name}: FAILED, {ex.Message.Split('\n')[0]}");
                failures.Add(ex);
            }
        }

        if (failures is not [var first, ..]) return;
        throw new InvalidOperationException(
            $"{failures.Count} of {repeats} runs failed. The thread schedule varies, so reproduce the failure with "
            + $"{SeedVariable}={seed} {RepeatsVariable}=20.\n{first.Message}",
            first.InnerException);
    }

    /// <summary>Returns the summary of the run's history.</summary>
    private static async Task<string> RunAsync(VirtualCluster cluster, int seed, bool hasDefaults, Rounds rounds)
    {
        await using var vault = new FakeVault(cluster);
        using var deployment = new Deployment(cluster, vault, hasDefaults);
        var history = new RunHistory(cluster.Time);
        try
        {
            await deployment.StartAsync();
            await rounds(deployment, history, new Random(seed), seed);
        }
        catch (Exception ex)
        {
            throw new InvalidOperationException($"{ex.Message}\n{history.Save(seed, cluster.Agents)}", ex);
        }

        return history.Summary;
    }
}

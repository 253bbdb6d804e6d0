using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Nemesis;

/// <summary>Executes a fault schedule under client load.</summary>
internal sealed class FaultRun(LabCluster cluster, LoadRecords records)
{
    /// <summary>The leader's backoff for a long-unreachable follower is at most ten seconds.</summary>
    private static readonly TimeSpan s_recoveryMax = TimeSpan.FromSeconds(20);

    private TimeSpan _slowest;

    /// <exception cref="TimeoutException">Clients made no progress for too long after a fault.</exception>
    /// <exception cref="InvalidOperationException">A server exited unexpectedly.</exception>
    public async Task RunAsync(IEnumerable<Step> schedule, TimeSpan duration)
    {
        TimeSpan end = cluster.TestJournal.Now + duration;
        int steps = 0;
        foreach (Step step in schedule)
        {
            if (cluster.TestJournal.Now >= end) break;
            steps++;
            await RunAsync(step);
        }

        cluster.TestJournal.Note(
            string.Create(CultureInfo.InvariantCulture, $"{steps} steps, slowest recovery {_slowest.TotalSeconds:F1} s"));
    }

    private async Task RunAsync(Step step)
    {
        LabServer[] order = await Order(step);
        var begun = new List<(Fault Fault, LabServer[] Victims)>();
        int next = 0;
        int before = records.CompletedWrites;
        foreach ((Fault fault, int count) in step.Faults)
        {
            LabServer[] victims = order[next..(next + count)];
            next += count;
            cluster.TestJournal.Note($"{fault.Name} {Names(victims)}");
            begun.Add((fault, victims));
            await fault.Begin(cluster, victims);
        }

        await Task.Delay(step.Hold);
        foreach ((Fault fault, LabServer[] victims) in begun)
        {
            cluster.TestJournal.Note($"end of: {fault.Name} {Names(victims)}; {records.CompletedWrites - before} writes meanwhile");
            await fault.End(cluster, victims);
        }

        await Task.Delay(step.Rest);
        if (step.AwaitRecovery) await Recover();
        if (cluster.Crashed.FirstOrDefault() is { } crashed) throw new InvalidOperationException($"{crashed.Name} ended by itself.");
    }

    private async Task Recover()
    {
        var watch = Stopwatch.StartNew();
        int before = records.CompletedWrites;
        await Until.True(() => records.CompletedWrites >= before + 10, "ten writes after a fault", s_recoveryMax);
        if (watch.Elapsed > _slowest) _slowest = watch.Elapsed;
    }

    private async Task<LabServer[]> Order(Step step)
    {
        LabServer[] order = [.. step.Order.Select(index => cluster.Servers[index])];
        if (!step.LeaderFirst || await cluster.FindLeader() is not { } leader) return order;
        return [leader, .. order.Where(server => server != leader)];
    }

    private static string Names(IEnumerable<LabServer> servers) => string.Join(' ', servers.Select(static server => server.Name));
}

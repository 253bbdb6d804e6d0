using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Formats a benchmark's results for programs.</summary>
internal static class BenchJson
{
    public static string Format(BenchReport report) => CliJson.Text(writer => RecordJson.Write(writer, report));

    public static BenchReport CreateReport(BenchOutcome outcome)
    {
        BenchReport report = CreateReport(outcome.Title, outcome.Best) with { Setup = outcome.Setup, Timeline = outcome.Timeline };
        if (outcome.Summary is not { } summary) return report;
        long held = outcome.Best.Problem is null ? outcome.Best.Load : 0;
        return report with { Ramp = new(held, summary, [.. outcome.Steps.Select(step => CreateReport(outcome.Title, step))]) };
    }

    private static BenchReport CreateReport(string title, BenchResult step)
    {
        (BenchTally tally, StepUsage usage) = (step.Tally, step.Usage);
        return new BenchReport(
            title, step.Connections, step.Rate, Math.Round(usage.Elapsed.TotalSeconds, 3), tally.Successes, Math.Round(step.PerSecond, 1),
            [.. GroupFailures(tally)], CreateTimes(tally.Latencies), Divide(usage.Servers?.Cpu), usage.Servers?.Memory ?? 0,
            Divide(usage.OwnCpu))
        {
            GeneratorLimited = usage.IsGeneratorLimited,
            ConnectionLimit = step.ConnectionLimit ?? "",
            StartSeconds = Math.Round(step.Start.TotalSeconds, 1),
            Elections = (int?)step.Elections,
            Problem = step.Problem ?? "",
            Interrupted = step.IsInterrupted,
            Cause = step.Cause,
            Changes = step.Changes is { } changes ? new(changes.Count, CreateTimes(changes), Divide(step.WakingCpu)) : null,
            Clients = step.Clients is { } group ? new(group.Added, Math.Round(group.ConnectTime.TotalSeconds, 3), group.Lost) : null,
        };

        double Divide(TimeSpan? cpu) => Math.Round(cpu.GetValueOrDefault().TotalMicroseconds / Math.Max(1, tally.Successes), 2);
    }

    /// <summary>Programs compare the reason with a status, so the agent's message has its own field.</summary>
    private static IEnumerable<BenchFailure> GroupFailures(BenchTally tally) =>
        from failure in tally.Failures
        let parts = Rejection.Split(failure.Key)
        group (parts.Message, Count: failure.Value) by parts.Reason into same
        select new BenchFailure(
            same.Key, same.Sum(static each => each.Count), same.MaxBy(static each => (each.Message.Length > 0, each.Count)).Message);

    private static BenchTimes CreateTimes(LatencyHistogram times)
    {
        return new(Math.Round(times.Mean / 1000, 1), Read(0.5), Read(0.9), Read(0.99), Read(0.999), Read(0.9999), Read(1));

        double Read(double share) => times.GetMicroseconds(share);
    }
}

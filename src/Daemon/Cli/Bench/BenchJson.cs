using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Formats a benchmark's results for programs.</summary>
internal static class BenchJson
{
    public static string Format(BenchOutcome outcome)
    {
        BenchReport report = CreateReport(outcome.Title, outcome.Best);
        if (outcome.Summary is { } summary)
        {
            long held = outcome.Best.Problem is null ? outcome.Best.Load : 0;
            report = report with { Ramp = new(held, summary, [.. outcome.Steps.Select(step => CreateReport(outcome.Title, step))]) };
        }

        return CliJson.Text(writer => RecordJson.Write(writer, report));
    }

    private static BenchReport CreateReport(string title, BenchResult step)
    {
        (BenchTally tally, StepUsage usage) = (step.Tally, step.Usage);
        return new BenchReport(
            title, step.Connections, step.Rate, Math.Round(usage.Elapsed.TotalSeconds, 3), tally.Successes, Math.Round(step.PerSecond, 1),
            [.. tally.Failures.Select(static failure => new BenchFailure(failure.Key, failure.Value))], CreateTimes(tally.Latencies),
            Divide(usage.Servers?.Cpu), usage.Servers?.Memory ?? 0, Divide(usage.OwnCpu))
        {
            GeneratorLimited = usage.IsGeneratorLimited,
            Elections = (int?)step.Elections,
            Problem = step.Problem ?? "",
            Changes = step.Changes is { } changes ? new(changes.Count, CreateTimes(changes), Divide(step.WakingCpu)) : null,
            Clients = step.Clients is { } group ? new(group.Added, Math.Round(group.ConnectTime.TotalSeconds, 3), group.Lost) : null,
        };

        double Divide(TimeSpan? cpu) => Math.Round(cpu.GetValueOrDefault().TotalMicroseconds / Math.Max(1, tally.Successes), 2);
    }

    private static BenchTimes CreateTimes(LatencyHistogram times)
    {
        return new(Math.Round(times.Mean / 1000, 1), Read(0.5), Read(0.9), Read(0.99), Read(0.999), Read(0.9999), Read(1));

        double Read(double share) => Math.Round(times.At(share) / 1000.0, 1);
    }
}

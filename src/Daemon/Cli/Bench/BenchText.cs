using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Formats a benchmark's results for a terminal.</summary>
internal static class BenchText
{
    public const string GeneratorLimit = "bench itself was short of CPU time";

    private static readonly double[] s_shares = [0.5, 0.9, 0.99, 0.999, 0.9999];

    public static string Format(BenchOutcome outcome) => outcome.Summary is null
        ? $"{FormatTitle(outcome.Title, outcome.Best)}\n\n{FormatSetup(outcome.Setup)}{string.Join('\n', FormatRun(outcome.Best))}"
        : $"{outcome.Title}\n\n{FormatSetup(outcome.Setup)}{FormatSteps(outcome)}\n\n{outcome.Summary}";

    public static string FormatRounded(long nanoseconds) =>
        nanoseconds < 10_000_000 ? $"{nanoseconds / 1e6:0.0} ms" : $"{nanoseconds / 1e6:N0} ms";

    private static string FormatTitle(string title, BenchResult run)
    {
        string pace = run.Changes is not null ? "" : run.Rate == 0 ? "as fast as possible, " : $"at {run.Rate} per second, ";
        return $"{title}, {run.Connections} connections, {pace}{run.Usage.Elapsed.TotalSeconds:F1} s";
    }

    private static string FormatSetup(BenchSetup? setup)
    {
        if (setup is null) return "";
        IEnumerable<string> flags = setup.Settings?.Select(static setting => $"-{setting.Key}={setting.Value}") ?? [];
        return $"target    {TerminalText.Escape(SetupText.FormatTarget(setup))}\n"
            + $"servers   {TerminalText.Escape(SetupText.FormatServers(setup))}\n"
            + $"TLS       {SetupText.FormatTls(setup)}\nACLs      {SetupText.FormatAcls(setup)}\n"
            + $"date      {setup.Date}\nsettings  {string.Join(' ', flags)}\n\n";
    }

    private static IEnumerable<string> FormatRun(BenchResult run)
    {
        (BenchTally tally, StepUsage usage) = (run.Tally, run.Usage);
        if (run.Clients is not null) yield return $"connected {run.Clients.Added} clients in {run.Clients.ConnectTime.TotalSeconds:F1} s";
        yield return run.Changes is null ? $"answered  {tally.Successes} requests, {run.PerSecond:F0} per second"
            : $"delivered {tally.Successes} updates of {run.Changes.Count} changes";
        foreach ((string reason, long count) in tally.Failures) yield return $"failed    {count} times: {reason}";
        if (tally.Latencies.Count > 0)
        {
            foreach (double share in s_shares) yield return $"p{share * 100,-8:0.##} {FormatExact(tally.Latencies.At(share))}";
            yield return $"longest   {FormatExact(tally.Latencies.Max)}";
        }

        if (run.Changes is { Count: > 0 } changes)
            yield return $"all       reached in {FormatExact(changes.At(0.5))} (median), {FormatExact(changes.Max)} (slowest)";
        if (run.Clients is not null) yield return $"lost      {run.Clients.Lost} sessions";
        if (run.Elections is { } elections) yield return $"elections {elections}";
        foreach (BenchBottleneck found in run.Cause?.Bottlenecks ?? [])
            yield return $"cause     {TerminalText.Escape($"{found.Cause}. {found.Remedy}.")}";
        if (run is { Problem: not null, Cause: { Bottlenecks: [], Error: { Length: > 0 } error } })
            yield return $"cause     unknown: {TerminalText.Escape(error)}";
        if (run.IsInterrupted) yield return "warning   the run was interrupted";
        if (tally.Successes == 0) yield break;
        if (usage.Servers is { } servers)
        {
            yield return $"server    {servers.Cpu.TotalMicroseconds / tally.Successes:F1} us of CPU per request";
            yield return $"          {servers.Memory / 1e6:F0} MB of memory";
        }

        yield return $"client    {usage.OwnCpu.TotalMicroseconds / tally.Successes:F1} us of CPU per request";
        if (usage.IsGeneratorLimited) yield return $"warning   {GeneratorLimit}, so the cluster may be faster; run it on another host";
        if (run.ConnectionLimit is not null) yield return $"warning   {run.ConnectionLimit}";
    }

    private static string FormatSteps(BenchOutcome outcome)
    {
        List<(string Title, Func<BenchResult, string> Format)> columns =
        [
            (outcome.Unit, static step => $"{step.Load:N0}"),
            ("succeeded", static step => $"{step.Tally.Successes:N0}"),
            ("failed", static step => $"{step.Tally.Failures.Values.Sum():N0}"),
            ("p50", static step => FormatRounded(step.Tally.Latencies.At(0.5))),
            ("p99", static step => FormatRounded(step.P99)),
            ("longest", static step => FormatRounded(step.Tally.Latencies.Max)),
            ("elections", static step => $"{step.Elections}"),
        ];
        if (outcome.Best.Changes is null) columns.Add(("connections", static step => $"{step.Connections:N0}"));
        if (outcome.Best.Clients is not null)
        {
            columns.Add(("connected in", static step => $"{step.Clients?.ConnectTime.TotalSeconds:F1} s"));
            columns.Add(("lost sessions", static step => $"{step.Clients?.Lost:N0}"));
        }

        if (outcome.Best.Usage.Servers is not null)
        {
            columns.Add(("server cores", static step => $"{step.Usage.Servers?.Cpu / step.Usage.Elapsed:F2}"));
            columns.Add(("server MB", static step => $"{step.Usage.Servers?.Memory / 1e6:N0}"));
        }

        IEnumerable<string[]> rows = outcome.Steps.Select(step => columns.Select(column => column.Format(step)).ToArray());
        return TextTable.Columns([[.. columns.Select(static column => column.Title)], .. rows]);
    }

    private static string FormatExact(long nanoseconds) => $"{nanoseconds / 1e6:0.00} ms";
}

using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Loads the report of <c>-baseline</c>, and puts it beside the current one.</summary>
internal static class BenchBaseline
{
    private const string Missing = "-";

    /// <summary>Loads a report that can be compared with the workload, and warns if its requests differ.</summary>
    /// <exception cref="CallFailedException">The file cannot be read, is no report, or has another kind of load.</exception>
    public static BenchReport Load(string path, Workload workload, Action<string> warn)
    {
        BenchReport report = Read(path);
        string unit = report.Clients is not null ? ClientsWorkload.Clients
            : report.Changes is not null ? WatchWorkload.Watchers : RequestWorkload.RequestsPerSecond;
        if (unit != workload.Unit)
            throw new CallFailedException($"the baseline {path} measured {unit}, not {workload.Unit}; pass the same -work");
        if (report.Work != workload.Title) warn($"the baseline has another workload: {TerminalText.Escape(report.Work)}");
        return report;
    }

    /// <summary>Returns what a ramp raises.</summary>
    public static long GetLoad(BenchReport step) => step.Changes is null ? step.Rate : step.Connections;

    /// <summary>Returns the steps that have a load and a latency. A single run is one step.</summary>
    public static BenchReport[] GetSteps(BenchReport? report) => report is null ? []
        : [.. (report.Ramp?.Steps ?? [report]).Where(static step => GetLoad(step) > 0 && step.LatencyMicroseconds is { Max: > 0 })];

    /// <summary>Returns what a single run is compared with: the step with its load, or else the baseline's own result.</summary>
    public static BenchReport FindStep(BenchReport baseline, BenchReport run) => FindStep(baseline, GetLoad(run)) ?? baseline;

    public static string Compare(BenchReport current, BenchReport baseline)
    {
        List<string[]> rows = [["", "this run", "baseline", "change"]];
        if (current.Work != baseline.Work) rows.Add(["workload", current.Work, baseline.Work]);
        rows.AddRange(CompareSetups(current.Setup, baseline.Setup));
        rows.AddRange(current.Ramp is null ? CompareRuns(current, FindStep(baseline, current)) : CompareRamps(current, baseline));
        return TextTable.Columns(rows);
    }

    private static BenchReport? FindStep(BenchReport report, long load) => Array.Find(GetSteps(report), step => GetLoad(step) == load);

    private static BenchReport Read(string path)
    {
        ReadOnlyMemory<byte> text;
        try
        {
            text = TextFile.ReadUtf8(path);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CallFailedException($"failed to read the baseline: {GoErrors.File("open", path, ex)}");
        }

        if (JsonInput.TryParseWhole(text, out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, nameof(BenchReport));
            BenchReport report = BenchReportInput.BenchReport(fields);
            error = fields.Finish() ?? (report is { Work.Length: > 0, LatencyMicroseconds: not null } ? "" : "it has no results");
            if (error.Length == 0) return report;
        }

        throw new CallFailedException($"the baseline {path} is not a report of \"bench -format=json\": {TerminalText.Escape(error)}");
    }

    /// <summary>Lists only those flags that differ.</summary>
    private static IEnumerable<string[]> CompareSetups(BenchSetup? current, BenchSetup? baseline)
    {
        yield return CreateRow("target", SetupText.FormatAgent);
        yield return CreateRow("address", SetupText.FormatAddress);
        yield return CreateRow("servers", SetupText.FormatServers);
        yield return CreateRow("TLS", SetupText.FormatTls);
        yield return CreateRow("ACLs", SetupText.FormatAcls);
        yield return CreateRow("date", static setup => setup.Date);
        if (current?.Settings is null || baseline?.Settings is null) yield break;
        foreach (string name in current.Settings.Concat(baseline.Settings).Select(static setting => setting.Key).Distinct())
        {
            string[] row = CreateRow($"-{name}", setup => setup.Settings!.TryGetValue(name, out string value) ? value : Missing);
            if (row[1] != row[2]) yield return row;
        }

        string[] CreateRow(string name, Func<BenchSetup, string> format) =>
            [name, current is null ? Missing : format(current), baseline is null ? SetupText.NotRecorded : format(baseline)];
    }

    private static IEnumerable<string[]> CompareRuns(BenchReport current, BenchReport baseline)
    {
        List<(string Name, Func<BenchReport, double?> Read, Func<double, string> Format)> figures =
        [
            ("connections", static run => run.Connections, FormatCount),
            (current.Changes is null ? "per second" : "updates per second", static run => run.RequestsPerSecond, FormatCount),
            ("failed", static run => run.Failures.Sum(static failure => (double)failure.Count), FormatCount),
            ("p50", static run => GetTimes(run)?.P50, FormatTime),
            ("p90", static run => GetTimes(run)?.P90, FormatTime),
            ("p99", static run => GetTimes(run)?.P99, FormatTime),
            ("p99.9", static run => GetTimes(run)?.P999, FormatTime),
            ("longest", static run => GetTimes(run)?.Max, FormatTime),
            ("server CPU", static run => IfMeasured(run.ServerCpuMicrosecondsPerRequest), static time => $"{time:F1} us"),
            ("server memory", static run => IfMeasured(run.ServerMemoryBytes), static bytes => $"{bytes / 1e6:N0} MB"),
        ];
        return figures.Where(figure => (figure.Read(current) ?? figure.Read(baseline)) is not null)
            .Select(figure => CreateRow(figure.Name, figure.Read(current), figure.Read(baseline), figure.Format));

        static double? IfMeasured(double value) => value > 0 ? value : null;
        static BenchTimes? GetTimes(BenchReport run) => run.LatencyMicroseconds is { Max: > 0 } times ? times : null;
    }

    private static IEnumerable<string[]> CompareRamps(BenchReport current, BenchReport baseline)
    {
        foreach (long load in GetSteps(current).Concat(GetSteps(baseline)).Select(GetLoad).Distinct().Order())
        {
            (BenchReport? ours, BenchReport? theirs) = (FindStep(current, load), FindStep(baseline, load));
            string[] row = CreateRow($"p99 at {load:N0}", ours?.LatencyMicroseconds!.P99, theirs?.LatencyMicroseconds!.P99, FormatTime);
            yield return [row[0], row[1] + Mark(ours), row[2] + Mark(theirs), row[3]];
        }

        string[] held = CreateRow("held", current.Ramp?.Held, baseline.Ramp?.Held, FormatCount);
        string[] bounds = [MarkBound(current), MarkBound(baseline)];
        yield return [held[0], held[1] + bounds[0], held[2] + bounds[1], bounds is ["", ""] ? held[3] : ""];

        static string MarkBound(BenchReport report) =>
            report.Ramp?.Steps.All(static step => step.Problem.Length == 0 || step.Interrupted) == true ? " or more" : "";
        static string Mark(BenchReport? step) => step is { Problem.Length: > 0 } ? " (failed)" : "";
    }

    private static string[] CreateRow(string name, double? current, double? baseline, Func<double, string> format) =>
    [
        name, current is null ? Missing : format(current.Value), baseline is null ? Missing : format(baseline.Value),
        current is not null && baseline > 0 ? $"{(current / baseline) - 1:+#,0%;-#,0%;0%}" : "",
    ];

    private static string FormatCount(double count) => $"{count:N0}";

    private static string FormatTime(double microseconds) => $"{microseconds / 1000:N2} ms";
}

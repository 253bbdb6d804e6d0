using System.Text;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Plots latency as SVG. The upper panel shows it by percentile for a single run, and by load for a ramp; a curve that stays flat into the
/// high percentiles indicates consistent latency. The lower panel shows it over time.
/// </summary>
internal sealed class BenchChart
{
    private const double Width = 720, UpperTop = 90, LowerTop = 420, FooterTop = 720, LineHeight = 16;
    private const string Accent = "#b3005e", BaselineColor = "#1f77b4", ElectionColor = "#c25e00", FailureColor = "red";
    private const string BaselineLabel = "baseline ";

    /// <summary>The width of the percentile axis in powers of ten: up to the slowest 1 in 100,000 requests.</summary>
    private const double DecadesMax = 5;

    private readonly StringBuilder _svg = new();
    private readonly BenchReport _report;
    private readonly BenchReport? _baseline;

    private BenchChart(BenchReport report, BenchReport? baseline) => (_report, _baseline) = (report, baseline);

    /// <summary>The footer has two lines for each report.</summary>
    private double Height => FooterTop + (2 * LineHeight * Series.Length);

    /// <summary>The reports in drawing order.</summary>
    private (BenchReport Report, string Color)[] Series =>
        _baseline is null ? [(_report, Accent)] : [(_baseline, BaselineColor), (_report, Accent)];

    public static string Draw(BenchOutcome outcome, BenchReport report, BenchReport? baseline)
    {
        var chart = new BenchChart(report, baseline);
        chart.DrawHeader(outcome);
        if (report.Ramp is null) chart.DrawPercentiles(outcome.Best.Tally.Latencies);
        else chart.DrawRamp(outcome.Unit);
        if (report.Timeline is { } timeline) chart.DrawTimeline(timeline);
        chart.DrawFooter(FooterTop, Accent, report, "");
        if (baseline is not null) chart.DrawFooter(FooterTop + (2 * LineHeight), BaselineColor, baseline, BaselineLabel);
        return chart._svg.Append("</svg>\n").ToString();
    }

    private static string Describe(BenchReport report) => report.Setup is { } setup
        ? $"servers: {SetupText.FormatServers(setup)}" : $"servers: {SetupText.NotRecorded} ({report.Work})";

    /// <summary>Abbreviates a load, so that the labels of many steps fit.</summary>
    private static string FormatLoad(long load) => load switch
    {
        < 1000 => $"{load}",
        < 10_000 => $"{load / 1e3:0.##}k",
        < 1_000_000 => $"{load / 1e3:0.#}k",
        _ => $"{load / 1e6:0.##}M",
    };

    private static IEnumerable<BenchInterval> GetMeasured(BenchReport report) =>
        report.Timeline?.Intervals.Where(static interval => interval.MaxMicroseconds > 0) ?? [];

    private void DrawHeader(BenchOutcome outcome)
    {
        BenchResult best = outcome.Best;
        string load = $"{best.Load:N0} {outcome.Unit}";
        string failures = best.Tally.Failures.Count > 0 ? $", {best.Tally.Failures.Values.Sum():N0} failed" : "";
        string result = _report.Ramp is not null ? best.Problem is null ? $"held {load}" : "no step held"
            : (best.Changes is null ? $"{best.PerSecond:N0} per second" : load) + failures;
        _svg.Append($"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {Width} {Height}\" font-family=\"sans-serif\">\n")
            .Append($"<rect width=\"{Width}\" height=\"{Height}\" fill=\"white\"/>\n");
        ChartPanel.DrawText(_svg, ChartPanel.Left, 26, $"{outcome.Title}: {result}", "start", size: 15);
        DrawLegend(48, Accent, Describe(_report));
        if (_baseline is not null) DrawLegend(66, BaselineColor, BaselineLabel + Describe(_baseline));

        void DrawLegend(double y, string color, string text)
        {
            ChartPanel.DrawLine(_svg, $"M{ChartPanel.Left} {y - 4}h16", color);
            DrawCaption(y, color, text);
        }
    }

    private void DrawFooter(double y, string color, BenchReport report, string label)
    {
        if (report.Setup is not { } setup) return;
        DrawCaption(y, color, $"{label}through {SetupText.FormatTarget(setup)}");
        DrawCaption(y + LineHeight, color, $"TLS: {SetupText.FormatTls(setup)}; ACLs: {SetupText.FormatAcls(setup)}; {setup.Date}");
    }

    /// <summary>Shrinks a long text, such as that of mixed servers, to the width of the chart.</summary>
    private void DrawCaption(double y, string color, string text) =>
        ChartPanel.DrawText(_svg, ChartPanel.Left + 22, y, text, "start", color, size: Math.Clamp(1100 / text.Length, 5, 11));

    /// <summary>A saved report has only a few percentiles, which are drawn as points.</summary>
    private void DrawPercentiles(LatencyHistogram latencies)
    {
        const double Points = 200;
        double decades = Math.Clamp(Math.Log10(Math.Max(10, latencies.Count)), 1, DecadesMax);
        (double Position, double Latency)[] curve = latencies.Count == 0 ? [] : [.. Enumerable.Range(0, (int)Points + 1)
            .Select(point => (point / Points, latencies.GetMicroseconds(Math.Max(0.01, 1 - Math.Pow(10, -decades * point / Points)))))];
        double[] shares = [0.5, 0.9, 0.99, 0.999, 0.9999];
        double[] saved = _baseline is not null && BenchBaseline.FindStep(_baseline, _report).LatencyMicroseconds is { Max: > 0 } times
            ? [times.P50, times.P90, times.P99, times.P999, times.P9999] : [];
        (double Position, double Latency)[] points = [.. shares.Select(GetPosition).Zip(saved).Where(static point => point.First <= 1)];
        var panel = new ChartPanel(
            _svg, UpperTop, curve.Concat(points).Select(static point => point.Latency),
            $"of all {(_report.Changes is null ? "requests" : "updates")} took at most");
        foreach (double share in shares.Prepend(0).Where(share => GetPosition(share) <= 1))
            panel.DrawTick(GetPosition(share), $"{share * 100:0.##} %");
        panel.DrawCurve(BaselineColor, points);
        foreach ((double position, double latency) in points) panel.DrawPoint(BaselineColor, position, latency);
        panel.DrawCurve(Accent, curve);

        double GetPosition(double share) => Math.Round(-Math.Log10(1 - share) / decades, 6);
    }

    /// <summary>The loads are evenly spaced, which separates the steps of the bisection. A step that failed has hollow points.</summary>
    private void DrawRamp(string unit)
    {
        BenchReport[] all = [.. BenchBaseline.GetSteps(_report), .. BenchBaseline.GetSteps(_baseline)];
        long[] loads = [.. all.Concat(_report.Ramp!.Steps).Select(BenchBaseline.GetLoad).Distinct().Order()];
        var panel = new ChartPanel(
            _svg, UpperTop, all.SelectMany(static step => (double[])[step.LatencyMicroseconds!.P50, step.LatencyMicroseconds.P99]), unit);
        panel.DrawKey();
        for (int i = loads.Length - 1; i >= 0; i -= 1 + (loads.Length / 17)) panel.DrawTick(GetPosition(loads[i]), FormatLoad(loads[i]));
        foreach ((BenchReport report, string color) in Series)
        {
            DrawSteps(report, color, static times => times.P50, isDashed: true);
            DrawSteps(report, color, static times => times.P99, isDashed: false);
        }

        double GetPosition(long load) => (Array.IndexOf(loads, load) + 0.5) / loads.Length;

        void DrawSteps(BenchReport report, string color, Func<BenchTimes, double> read, bool isDashed)
        {
            BenchReport[] steps = BenchBaseline.GetSteps(report);
            (double Position, double Latency)[] points =
                Array.ConvertAll(steps, step => (GetPosition(BenchBaseline.GetLoad(step)), read(step.LatencyMicroseconds!)));
            panel.DrawCurve(color, points, isDashed);
            for (int i = 0; i < steps.Length; i++)
                panel.DrawPoint(color, points[i].Position, points[i].Latency, isHollow: steps[i].Problem.Length > 0);
        }
    }

    /// <summary>The axis covers the current run. The steps of two ramps start at different times, so a ramp shows no baseline.</summary>
    private void DrawTimeline(BenchTimeline timeline)
    {
        double end = timeline.Intervals.Select(interval => interval.StartSeconds + timeline.IntervalSeconds)
            .Concat(timeline.ElectionSeconds).Append(timeline.IntervalSeconds).Max();
        (BenchReport Report, string Color)[] series = _report.Ramp is null && _baseline?.Ramp is null ? Series : [(_report, Accent)];
        bool hasFailures = timeline.Intervals.Any(static interval => interval.Failures > 0);
        var panel = new ChartPanel(
            _svg, LowerTop,
            series.SelectMany(static each => GetMeasured(each.Report)).Where(interval => interval.StartSeconds < end)
                .SelectMany(static interval => (double[])[interval.P50Microseconds, interval.P99Microseconds]),
            $"seconds{(hasFailures ? "; failures are tinted red" : "")}");
        panel.DrawKey();
        double power = Math.Pow(10, Math.Floor(Math.Log10(end / 10)));
        double tick = power * Array.Find([1, 2, 5, 10], factor => end / (power * factor) <= 12);
        for (int i = 0; i * tick <= end; i++) panel.DrawTick(i * tick / end, $"{i * tick:0.##}");
        BenchReport[] steps = [.. (_report.Ramp?.Steps ?? []).OrderBy(static step => step.StartSeconds)];
        for (int i = 0; i < steps.Length; i++)
        {
            double next = i + 1 < steps.Length ? steps[i + 1].StartSeconds : end;
            string load = FormatLoad(BenchBaseline.GetLoad(steps[i]));
            panel.DrawBand(i % 2 == 0 ? "none" : "#999", steps[i].StartSeconds / end, next / end, load);
        }

        foreach (BenchInterval interval in timeline.Intervals.Where(static interval => interval.Failures > 0))
            panel.DrawBand(FailureColor, interval.StartSeconds / end, (interval.StartSeconds + timeline.IntervalSeconds) / end);
        foreach ((BenchReport report, string color) in series) DrawIntervals(panel, report, color, end);
        DrawElections(panel, series, end);
    }

    /// <summary>Each step has its own curves, so that no line crosses the time in which clients connect.</summary>
    private static void DrawIntervals(ChartPanel panel, BenchReport report, string color, double end)
    {
        double width = report.Timeline?.IntervalSeconds ?? 0;
        foreach (IEnumerable<BenchInterval> step in GetMeasured(report).Where(interval => interval.StartSeconds < end)
            .GroupBy(interval => report.Ramp?.Steps.Count(each => each.StartSeconds <= GetMiddle(interval) && each.StartSeconds > width)))
        {
            panel.DrawCurve(color, step.Select(interval => (GetMiddle(interval) / end, interval.P50Microseconds)), isDashed: true);
            panel.DrawCurve(color, step.Select(interval => (GetMiddle(interval) / end, interval.P99Microseconds)));
        }

        double GetMiddle(BenchInterval interval) => interval.StartSeconds + (width / 2);
    }

    /// <summary>Omits a label that would overlap the previous one.</summary>
    private static void DrawElections(ChartPanel panel, (BenchReport Report, string Color)[] series, double end)
    {
        double labeled = double.MinValue;
        foreach ((double position, string color) in
            from each in series
            from seconds in each.Report.Timeline?.ElectionSeconds ?? []
            where seconds <= end
            orderby seconds
            select (seconds / end, each.Color == Accent ? ElectionColor : each.Color))
        {
            bool fits = position - labeled > 0.12;
            panel.DrawMarker(color, position, fits ? "election" : "");
            if (fits) labeled = position;
        }
    }
}

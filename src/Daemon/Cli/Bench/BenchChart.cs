using System.Net;
using System.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Plots latency as SVG, with both axes logarithmic: by percentile for a single run, and by load for a ramp. A curve that stays flat into
/// the high percentiles indicates consistent latency.
/// </summary>
internal sealed class BenchChart
{
    private const double Width = 720;
    private const double Height = 400;
    private const double Left = 70;
    private const double Right = 20;
    private const double Top = 50;
    private const double Bottom = 50;
    private const string Accent = "#b3005e", Muted = "#666";

    /// <summary>The width of the X axis in powers of ten: up to the slowest 1 in 100,000 requests.</summary>
    private const double DecadesMax = 5;

    private readonly StringBuilder _svg = new();
    private readonly double _low, _high;

    private BenchChart(IReadOnlyList<BenchResult> steps)
    {
        _low = Math.Floor(Math.Log10(Math.Max(1000, steps.Min(static step => step.Tally.Latencies.At(0.01)))));
        _high = Math.Max(_low + 1, Math.Ceiling(Math.Log10(Math.Max(1000, steps.Max(static step => step.Tally.Latencies.Max)))));
    }

    public static string Draw(BenchOutcome outcome)
    {
        var chart = new BenchChart(outcome.Steps);
        if (outcome.Summary is null) chart.DrawPercentiles(outcome);
        else chart.DrawRamp(outcome);
        return chart._svg.Append("</svg>\n").ToString();
    }

    private void DrawPercentiles(BenchOutcome outcome)
    {
        const double Points = 200;
        BenchResult run = outcome.Best;
        LatencyHistogram latencies = run.Tally.Latencies;
        string load = run.Changes is null ? $"{run.PerSecond:N0} per second" : $"{run.Load:N0} {outcome.Unit}";
        string failures = run.Tally.Failures.Count > 0 ? $", {run.Tally.Failures.Values.Sum():N0} failed" : "";
        DrawFrame($"{outcome.Title}: {load}{failures}", $"of all {(run.Changes is null ? "requests" : "updates")} took at most");
        double decades = Math.Clamp(Math.Log10(Math.Max(10, latencies.Count)), 1, DecadesMax);
        foreach (double share in (double[])[0, 0.5, 0.9, 0.99, 0.999, 0.9999])
        {
            if (-Math.Log10(1 - share) / decades is <= 1 and double position) DrawTick(position, $"{share * 100:0.##} %");
        }

        DrawCurve(Accent, Enumerable.Range(0, (int)Points + 1)
            .Select(point => (point / Points, latencies.At(1 - Math.Pow(10, -decades * point / Points)))));
    }

    /// <summary>A step that did not hold has hollow points.</summary>
    private void DrawRamp(BenchOutcome outcome)
    {
        IReadOnlyList<BenchResult> steps = outcome.Steps;
        string held = outcome.Best.Problem is null ? $"held {outcome.Best.Load:N0} {outcome.Unit}" : "no step held";
        DrawFrame($"{outcome.Title}: {held}", outcome.Unit);
        for (int i = 0; i < steps.Count; i++) DrawTick(GetPosition(i), $"{steps[i].Load:N0}");
        foreach ((double share, string color, double legend) in new[] { (0.5, Muted, 0.89), (0.99, Accent, 0.95) })
        {
            DrawCurve(color, steps.Select((step, i) => (GetPosition(i), step.Tally.Latencies.At(share))));
            _svg.Append($"<text x=\"{GetX(legend):F1}\" y=\"{Height - 10}\" fill=\"{color}\">p{share * 100:0}</text>\n");
            for (int i = 0; i < steps.Count; i++)
            {
                _svg.Append($"<circle cx=\"{GetX(GetPosition(i)):F1}\" cy=\"{GetY(steps[i].Tally.Latencies.At(share)):F1}\" r=\"4\"")
                    .Append($" stroke=\"{color}\" fill=\"{(steps[i].Problem is null ? color : "white")}\"/>\n");
            }
        }

        double GetPosition(int step) => (step + 0.5) / steps.Count;
    }

    private void DrawFrame(string title, string axis)
    {
        _svg.Append($"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {Width} {Height}\"")
            .Append(" font-family=\"sans-serif\" font-size=\"12\">\n")
            .Append($"<rect width=\"{Width}\" height=\"{Height}\" fill=\"white\"/>\n")
            .Append($"<text x=\"{Left}\" y=\"28\" font-size=\"15\">{WebUtility.HtmlEncode(title)}</text>\n")
            .Append($"<text x=\"{(Left + Width) / 2}\" y=\"{Height - 10}\" text-anchor=\"middle\">{axis}</text>\n");
        for (double power = _low; power <= _high; power++)
        {
            double y = GetY(Math.Pow(10, power));
            _svg.Append($"<path d=\"M{Left} {y:F1}H{Width - Right}\" stroke=\"#ddd\"/>\n")
                .Append($"<text x=\"{Left - 8}\" y=\"{y + 4:F1}\" text-anchor=\"end\">{GetTime(power)}</text>\n");
        }
    }

    private void DrawTick(double position, string label) =>
        _svg.Append($"<text x=\"{GetX(position):F1}\" y=\"{Height - Bottom + 20}\" text-anchor=\"middle\">{label}</text>\n");

    private void DrawCurve(string color, IEnumerable<(double Position, long Nanoseconds)> points) => _svg
        .Append($"<path fill=\"none\" stroke=\"{color}\" stroke-width=\"2\" d=\"M")
        .AppendJoin('L', points.Select(point => $"{GetX(point.Position):F1} {GetY(point.Nanoseconds):F1}")).Append("\"/>\n");

    /// <param name="position">From 0 to 1.</param>
    private static double GetX(double position) => Left + ((Width - Left - Right) * position);

    private double GetY(double nanoseconds) =>
        Height - Bottom - ((Height - Top - Bottom) * Math.Max(0, Math.Log10(nanoseconds) - _low) / (_high - _low));

    /// <param name="power">The base-10 logarithm of a duration in nanoseconds.</param>
    private static string GetTime(double power) => power switch
    {
        < 6 => $"{Math.Pow(10, power - 3):0.###} us",
        < 9 => $"{Math.Pow(10, power - 6):0} ms",
        _ => $"{Math.Pow(10, power - 9):0} s",
    };
}

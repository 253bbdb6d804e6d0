using System.Net;
using System.Text;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// One plot of a <see cref="BenchChart"/>. Its vertical axis is logarithmic and shows latency in microseconds. Positions on the horizontal
/// axis range from 0 to 1.
/// </summary>
internal sealed class ChartPanel
{
    public const double Left = 70, Width = 630, Height = 230;
    public const string Muted = "#666";

    private const double MicrosecondsMax = 1e13;

    private readonly StringBuilder _svg;
    private readonly double _top, _low, _high;

    /// <summary>Draws the grid, for whole powers of ten that cover the latencies.</summary>
    public ChartPanel(StringBuilder svg, double top, IEnumerable<double> latencies, string axis)
    {
        double[] powers = [.. latencies.Where(static time => time > 0).DefaultIfEmpty(1000).Select(GetPower)];
        (_svg, _top, _low) = (svg, top, Math.Floor(powers.Min()));
        _high = Math.Max(_low + 1, Math.Ceiling(powers.Max()));
        DrawText(svg, GetX(0.5), Bottom + 38, axis, "middle");
        for (double power = _low; power <= _high; power++)
        {
            double y = GetY(Math.Pow(10, power));
            svg.Append($"<path d=\"M{Left} {y:F1}h{Width}\" stroke=\"#ddd\"/>\n");
            DrawText(svg, Left - 8, y + 4, FormatPower(power), "end");
        }
    }

    private double Bottom => _top + Height;

    public static void DrawText(StringBuilder svg, double x, double y, string text, string anchor, string color = "black", int size = 12) =>
        svg.Append($"<text x=\"{x:F1}\" y=\"{y:F1}\" text-anchor=\"{anchor}\" fill=\"{color}\" font-size=\"{size}\">")
            .Append(WebUtility.HtmlEncode(TerminalText.Escape(text))).Append("</text>\n");

    /// <param name="path">The commands of an SVG path.</param>
    public static void DrawLine(StringBuilder svg, string path, string color, bool isDashed = false) => svg
        .Append($"<path fill=\"none\" stroke=\"{color}\" stroke-linecap=\"round\" stroke-linejoin=\"round\"")
        .Append(isDashed ? " stroke-width=\"1.2\" stroke-dasharray=\"4 4\"" : " stroke-width=\"2\"").Append($" d=\"{path}\"/>\n");

    public void DrawTick(double position, string label) => DrawText(_svg, GetX(position), Bottom + 18, label, "middle");

    /// <summary>Explains the solid and the dashed curves.</summary>
    public void DrawKey()
    {
        foreach ((string name, double position, bool isDashed) in new[] { ("p99", 0.81, false), ("p50", 0.92, true) })
        {
            DrawLine(_svg, $"M{GetX(position):F1} {Bottom + 34}h22", Muted, isDashed);
            DrawText(_svg, GetX(position) + 27, Bottom + 38, name, "start", Muted);
        }
    }

    /// <summary>Draws a single point as a dot.</summary>
    public void DrawCurve(string color, IEnumerable<(double Position, double Latency)> points, bool isDashed = false)
    {
        string path = string.Join('L', points.Select(point => $"{GetX(point.Position):F1} {GetY(point.Latency):F1}"));
        if (path.Length > 0) DrawLine(_svg, $"M{path}h0", color, isDashed);
    }

    public void DrawPoint(string color, double position, double latency, bool isHollow = false) => _svg
        .Append($"<circle cx=\"{GetX(position):F1}\" cy=\"{GetY(latency):F1}\" r=\"4\"")
        .Append($" stroke=\"{color}\" fill=\"{(isHollow ? "white" : color)}\"/>\n");

    /// <summary>Draws a vertical line, with its label above the plot.</summary>
    public void DrawMarker(string color, double position, string label)
    {
        _svg.Append($"<path d=\"M{GetX(position):F1} {_top - 18}V{Bottom}\" stroke=\"{color}\"/>\n");
        if (label.Length > 0) DrawText(_svg, GetX(position), _top - 22, label, position > 0.9 ? "end" : "middle", color);
    }

    /// <summary>Tints a range behind the curves, with a label at its top if that fits.</summary>
    public void DrawBand(string color, double from, double to, string label = "")
    {
        double width = Math.Max(1, GetX(to) - GetX(from));
        _svg.Append($"<rect x=\"{GetX(from):F1}\" y=\"{_top}\" width=\"{width:F1}\" height=\"{Height}\"")
            .Append($" fill=\"{color}\" opacity=\"0.12\"/>\n");
        if (label.Length > 0 && width >= 5.5 * label.Length) DrawText(_svg, GetX((from + to) / 2), _top - 5, label, "middle", Muted, 10);
    }

    private static double GetPower(double latency) => Math.Log10(Math.Clamp(latency, 1, MicrosecondsMax));

    private static double GetX(double position) => Left + (Width * Math.Clamp(position, 0, 1));

    private static string FormatPower(double power) => power switch
    {
        < 3 => $"{Math.Pow(10, power):0} us",
        < 6 => $"{Math.Pow(10, power - 3):0} ms",
        _ => $"{Math.Pow(10, power - 6):0} s",
    };

    private double GetY(double latency) => Bottom - (Height * Math.Clamp((GetPower(latency) - _low) / (_high - _low), 0, 1));
}

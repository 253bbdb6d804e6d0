using System.Globalization;
using System.Net;
using System.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Plots latency by percentile as SVG, with both axes logarithmic. A curve that stays flat into the high percentiles indicates consistent
/// latency.
/// </summary>
internal static class BenchChart
{
    private const double Width = 720;
    private const double Height = 400;
    private const double Left = 70;
    private const double Right = 20;
    private const double Top = 50;
    private const double Bottom = 50;

    /// <summary>The width of the X axis in powers of ten: up to the slowest 1 in 100,000 requests.</summary>
    private const double DecadesMax = 5;

    public static string Draw(BenchResult result)
    {
        LatencyHistogram latencies = result.Latencies;
        double decades = Math.Clamp(Math.Log10(Math.Max(10, latencies.Count)), 1, DecadesMax);
        double low = Math.Floor(Math.Log10(Math.Max(1000, latencies.At(0.01))));
        double high = Math.Max(low + 1, Math.Ceiling(Math.Log10(Math.Max(1000, latencies.Max))));
        var svg = new StringBuilder();
        Add($"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {Width} {Height}\"");
        Add($" font-family=\"sans-serif\" font-size=\"12\">\n");
        Add($"<rect width=\"{Width}\" height=\"{Height}\" fill=\"white\"/>\n");
        double rate = latencies.Count / result.Elapsed.TotalSeconds;
        Add($"<text x=\"{Left}\" y=\"28\" font-size=\"15\">{WebUtility.HtmlEncode(result.Plan.Title)}: {rate:N0} per second</text>\n");
        for (double power = low; power <= high; power++)
        {
            Add($"<path d=\"M{Left} {Y(power):F1}H{Width - Right}\" stroke=\"#ddd\"/>\n");
            Add($"<text x=\"{Left - 8}\" y=\"{Y(power) + 4:F1}\" text-anchor=\"end\">{GetTime(power)}</text>\n");
        }

        foreach (double share in (double[])[0, 0.5, 0.9, 0.99, 0.999, 0.9999])
        {
            double decade = -Math.Log10(1 - share);
            if (decade > decades) break;
            Add($"<text x=\"{X(decade):F1}\" y=\"{Height - Bottom + 20}\" text-anchor=\"middle\">{share * 100:0.##} %</text>\n");
        }

        Add($"<text x=\"{(Left + Width) / 2}\" y=\"{Height - 10}\" text-anchor=\"middle\">of all requests took at most</text>\n");
        const int Points = 200;
        const string Begin = "<path fill=\"none\" stroke=\"#b3005e\" stroke-width=\"2\" d=\"M";
        for (int i = 0; i <= Points; i++)
        {
            double decade = decades * i / Points;
            double time = Math.Log10(Math.Max(1, latencies.At(1 - Math.Pow(10, -decade))));
            Add($"{(i == 0 ? Begin : "L")}{X(decade):F1} {Y(Math.Max(low, time)):F1}");
        }

        Add($"\"/>\n</svg>\n");
        return svg.ToString();

        void Add(FormattableString text) => svg.Append(text.ToString(CultureInfo.InvariantCulture));
        double X(double decade) => Left + ((Width - Left - Right) * decade / decades);
        double Y(double power) => Height - Bottom - ((Height - Top - Bottom) * (power - low) / (high - low));
    }

    /// <param name="power">The base-10 logarithm of a duration in nanoseconds.</param>
    private static string GetTime(double power) => power switch
    {
        < 6 => string.Create(CultureInfo.InvariantCulture, $"{Math.Pow(10, power - 3):0.###} us"),
        < 9 => string.Create(CultureInfo.InvariantCulture, $"{Math.Pow(10, power - 6):0} ms"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{Math.Pow(10, power - 9):0} s"),
    };
}

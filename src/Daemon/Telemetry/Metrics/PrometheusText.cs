using System.Globalization;
using System.Text;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>Writes all metrics in the Prometheus text exposition format, version 0.0.4.</summary>
internal static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private static readonly string[] Quantiles = ["0.5", "0.9", "0.99"];

    /// <summary>Writes the agent's metrics, followed by the process metrics.</summary>
    public static string Write(MetricsRegistry registry)
    {
        var text = new StringBuilder();
        long oldest = registry.Ticks - registry.Retention.Ticks;
        string previous = "";
        foreach ((string name, MetricSeries series) in registry.All().Select(static series => (Name(series.Name), series))
            .OrderBy(static shown => shown.Item1, StringComparer.Ordinal))
        {
            SeriesTotals totals = series.ReadTotals();
            if (!IsShown(series, totals, oldest)) continue;
            if (name != previous) AppendHead(text, name, series.Help, Type(series.Kind));
            previous = name;
            Append(text, name, series, totals);
        }

        ProcessMetrics.Append(text);
        return text.ToString();
    }

    /// <param name="help">The help text, or empty to use the name.</param>
    public static void AppendHead(StringBuilder text, string name, string help, string type) =>
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {(help.Length > 0 ? help : name)}\n# TYPE {name} {type}\n");

    public static string Number(double value) => value.ToString("R", CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns whether to export a series. Once exported, a series never expires, because alerts depend on it. The exception is per-member
    /// series, because members come and go.
    /// </summary>
    private static bool IsShown(MetricSeries series, in SeriesTotals totals, long oldest) =>
        series.Enabled && (series.IsDeclared
            || (totals.Count > 0 && (totals.LastUpdateTicks >= oldest || !series.Labels.Any(static label => label.IsMember))));

    private static void Append(StringBuilder text, string name, MetricSeries series, in SeriesTotals totals)
    {
        switch (series.Kind)
        {
            case MetricKind.Counter:
                AppendLine(text, name, series, totals.Total);
                break;
            case MetricKind.Gauge:
                AppendLine(text, name, series, totals.Gauge);
                break;
            default:
                for (int i = 0; i < Quantiles.Length; i++) AppendLine(text, name, series, totals.Quantiles?[i] ?? double.NaN, Quantiles[i]);
                AppendLine(text, name + "_sum", series, totals.Total);
                AppendLine(text, name + "_count", series, totals.Count);
                break;
        }
    }

    private static void AppendLine(StringBuilder text, string name, MetricSeries series, double value, string? quantile = null)
    {
        text.Append(name);
        IEnumerable<string> labels = series.Labels.Select(static label => $"{Name(label.Name)}=\"{Escape(label.Value)}\"");
        if (quantile is not null) labels = labels.Append($"quantile=\"{quantile}\"");
        string joined = string.Join(',', labels);
        if (joined.Length > 0) text.Append('{').Append(joined).Append('}');
        text.Append(' ').Append(Number(value)).Append('\n');
    }

    private static string Type(MetricKind kind) => kind switch
    {
        MetricKind.Counter => "counter",
        MetricKind.Gauge => "gauge",
        _ => "summary",
    };

    private static string Name(string name) => string.Create(name.Length, name, static (target, source) =>
    {
        for (int i = 0; i < target.Length; i++) target[i] = source[i] is ' ' or '.' or '=' or '-' or '/' ? '_' : source[i];
    });

    private static string Escape(string value) => value
        .Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).Replace(
            "\n", "\\n", StringComparison.Ordinal);
}

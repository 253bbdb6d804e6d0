using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>The aggregated metrics of one interval, with their JSON and text formats.</summary>
internal sealed class MetricsSnapshot(DateTime start, IReadOnlyList<(MetricSeries Series, Aggregate Values)> values)
{
    /// <summary>Writes the response of the metrics endpoint.</summary>
    public void WriteJson(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteString("Timestamp", start.ToString("yyyy-MM-dd HH:mm:ss '+0000 UTC'", CultureInfo.InvariantCulture));
        writer.WriteStartArray("Gauges");
        foreach ((MetricSeries series, Aggregate aggregate) in Get(MetricKind.Gauge))
        {
            // Skip gauges without a value, because JSON cannot represent NaN.
            if (double.IsNaN(aggregate.Last)) continue;
            writer.WriteStartObject();
            writer.WriteString("Name"u8, series.Name);
            WriteNumber(writer, "Value"u8, aggregate.Last);
            WriteLabels(writer, series);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteStartArray("Points");
        writer.WriteEndArray();
        WriteSampled(writer, "Counters", MetricKind.Counter);
        WriteSampled(writer, "Samples", MetricKind.Sample);
        writer.WriteEndObject();
    }

    /// <summary>Writes one line per series, in the format printed on the metrics dump signal.</summary>
    public void WriteText(TextWriter output)
    {
        string time = start.ToString("yyyy-MM-dd HH:mm:ss '+0000 UTC'", CultureInfo.InvariantCulture);
        foreach ((MetricSeries series, Aggregate aggregate) in Get(MetricKind.Gauge))
        {
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"[{time}][G] '{FlatName(series)}': {aggregate.Last:F3}"));
        }

        WriteSampledText(output, time, 'C', MetricKind.Counter);
        WriteSampledText(output, time, 'S', MetricKind.Sample);
    }

    private void WriteSampledText(TextWriter output, string time, char letter, MetricKind kind)
    {
        foreach ((MetricSeries series, Aggregate aggregate) in Get(kind))
        {
            output.WriteLine($"[{time}][{letter}] '{FlatName(series)}': {Text(aggregate)}");
        }
    }

    private IEnumerable<(MetricSeries Series, Aggregate Values)> Get(MetricKind kind) => values.Where(value => value.Series.Kind == kind);

    private void WriteSampled(Utf8JsonWriter writer, string list, MetricKind kind)
    {
        writer.WriteStartArray(list);
        foreach ((MetricSeries series, Aggregate aggregate) in Get(kind))
        {
            writer.WriteStartObject();
            writer.WriteString("Name"u8, series.Name);
            writer.WriteNumber("Count"u8, aggregate.Count);
            WriteNumber(writer, "Rate"u8, aggregate.Sum / MetricSeries.IntervalLength.TotalSeconds);
            WriteNumber(writer, "Sum"u8, aggregate.Sum);
            WriteNumber(writer, "Min"u8, aggregate.Min);
            WriteNumber(writer, "Max"u8, aggregate.Max);
            WriteNumber(writer, "Mean"u8, aggregate.Mean);
            WriteNumber(writer, "Stddev"u8, aggregate.StandardDeviation);
            WriteLabels(writer, series);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    private static void WriteLabels(Utf8JsonWriter writer, MetricSeries series)
    {
        writer.WriteStartObject("Labels"u8);
        foreach (MetricLabel label in series.SortedLabels) writer.WriteString(label.Name, label.Value);
        writer.WriteEndObject();
    }

    /// <summary>Most values are whole numbers, which are much faster to format as integers.</summary>
    private static void WriteNumber(Utf8JsonWriter writer, ReadOnlySpan<byte> name, double value)
    {
        if (value == (int)value) writer.WriteNumber(name, (int)value);
        else writer.WriteNumber(name, double.IsFinite(value) ? value : 0);
    }

    private static string FlatName(MetricSeries series) =>
        series.Labels.Aggregate(new StringBuilder(series.Name), static (name, label) => name.Append('.').Append(label.Value)).ToString();

    private static string Text(in Aggregate a) => string.Create(
        CultureInfo.InvariantCulture,
        $"Count: {a.Count} Min: {a.Min:F3} Mean: {a.Mean:F3} Max: {a.Max:F3} Stddev: {a.StandardDeviation:F3} Sum: {a.Sum:F3}");
}

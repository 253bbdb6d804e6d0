using System.Diagnostics;

namespace Consul.Fast.Net.Metrics;

/// <summary>
/// The metrics sink for all components. Names are dotted and omit the global prefix (<c>raft.apply</c>). Use constant names: a new name
/// allocates, while a known name does not. Thread safe.
/// </summary>
public interface IMetrics
{
    /// <summary>Adds to a counter.</summary>
    void IncrCounter(string name, double value = 1);

    /// <summary>Records one value of a distribution; times are milliseconds.</summary>
    void AddSample(string name, double value);

    /// <summary>Sets the current value of a gauge.</summary>
    void SetGauge(string name, double value);

    /// <summary>Returns the series for a metric and its labels. The lookup allocates, so callers should cache the result.</summary>
    /// <param name="name">The metric name, without the global prefix.</param>
    IMetricSeries Series(MetricKind kind, string name, params MetricLabel[] labels);

    /// <summary>
    /// Records the milliseconds since <paramref name="startTimestamp"/>, taken from
    /// <see cref="Stopwatch.GetTimestamp"/>.
    /// </summary>
    void MeasureSince(string name, long startTimestamp) => AddSample(name, Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds);
}

/// <summary>Discards all metrics. Used by tests and tools.</summary>
public sealed class NoMetrics : IMetrics, IMetricSeries
{
    public static readonly NoMetrics Instance = new();

    private NoMetrics()
    {
    }

    public void IncrCounter(string name, double value = 1)
    {
    }

    public void AddSample(string name, double value)
    {
    }

    public void SetGauge(string name, double value)
    {
    }

    public IMetricSeries Series(MetricKind kind, string name, params MetricLabel[] labels) => this;

    public void Record(double value)
    {
    }
}

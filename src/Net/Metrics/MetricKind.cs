namespace Consul.Fast.Net.Metrics;

/// <summary>How a metric's values are aggregated.</summary>
public enum MetricKind
{
    /// <summary>Values are summed.</summary>
    Counter,

    /// <summary>Values form a distribution; times are in milliseconds.</summary>
    Sample,

    /// <summary>The last value wins.</summary>
    Gauge,
}

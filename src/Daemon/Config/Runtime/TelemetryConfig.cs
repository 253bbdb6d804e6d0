using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Metric names, filters and sinks. A sink's address is empty if the sink is disabled.</summary>
internal sealed record TelemetryConfig
{
    public string MetricsPrefix { get; init; } = KeyDefaults.Text("telemetry.metrics_prefix");

    public bool DisableHostname { get; init; }

    /// <summary>Whether gauge names contain the host name even without a sink. <see cref="DisableHostname"/> takes precedence.</summary>
    public bool AlwaysAddsHostname { get; init; }

    /// <summary>Whether the agent reports the host's CPU, memory and disk usage.</summary>
    public bool EnableHostMetrics { get; init; }

    /// <summary>Disables the metric names from before Consul 1.9.</summary>
    public bool DisableCompat19 { get; init; }

    /// <summary>Whether metrics that match no filter are allowed.</summary>
    public bool FilterDefault { get; init; } = KeyDefaults.Flag("telemetry.filter_default");

    /// <summary>Metric name prefixes to allow.</summary>
    public IReadOnlyList<string> AllowedPrefixes { get; init; } = [];

    /// <summary>Metric name prefixes to block.</summary>
    public IReadOnlyList<string> BlockedPrefixes { get; init; } = [];

    /// <summary>A positive value enables the Prometheus output.</summary>
    public TimeSpan PrometheusRetentionTime { get; init; }

    public string StatsdAddress { get; init; } = "";

    public string StatsiteAddress { get; init; } = "";

    public string DogstatsdAddress { get; init; } = "";

    public IReadOnlyList<string> DogstatsdTags { get; init; } = [];

    /// <summary>Whether any sink is configured in addition to the metrics endpoint.</summary>
    public bool HasSink => PrometheusRetentionTime > TimeSpan.Zero
        || StatsdAddress.Length > 0 || StatsiteAddress.Length > 0 || DogstatsdAddress.Length > 0;
}

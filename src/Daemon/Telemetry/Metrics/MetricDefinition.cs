using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>A metric that is exported from startup, even before it has a value.</summary>
/// <param name="Name">The name under which the metric is recorded, without the metrics prefix.</param>
/// <param name="Help">The Prometheus help text: one sentence without a period.</param>
/// <param name="ServerOnly">Whether the metric exists only on servers.</param>
internal sealed record MetricDefinition(MetricKind Kind, string Name, string Help, bool ServerOnly = false);

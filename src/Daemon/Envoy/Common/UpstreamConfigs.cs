using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Reads the free-form <c>Config</c> of an upstream.</summary>
internal static class UpstreamConfigs
{
    private const int PercentMax = 100;

    public static UpstreamConfig Read(OpaqueConfig config) => new()
    {
        EnvoyListenerJson = config.Text("envoy_listener_json"),
        EnvoyClusterJson = config.Text("envoy_cluster_json"),
        Protocol = config.Text("protocol").ToLowerInvariant(),
        ConnectTimeoutMs = config.Number("connect_timeout_ms") ?? 0,
        BalanceOutboundConnections = config.Text("balance_outbound_connections"),
        Limits = config.Block("limits") is { } limits
            ? new(limits.Number("max_connections"), limits.Number("max_pending_requests"), limits.Number("max_concurrent_requests"))
            : null,
        PassiveHealthCheck = config.Block("passive_health_check") is { } check
            ? new(check.Duration("interval") ?? 0, (ulong)(check.Number("max_failures") ?? 0))
            {
                EnforcingConsecutive5xx = check.Number("enforcing_consecutive_5xx", PercentMax),
                MaxEjectionPercent = check.Number("max_ejection_percent", PercentMax),
                BaseEjectionTimeNs = check.Duration("base_ejection_time"),
            }
            : null,
    };
}

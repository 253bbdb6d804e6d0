using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Bootstrap;

/// <summary>The inputs of a bootstrap.</summary>
internal sealed record BootstrapSettings
{
    public const string DefaultEnvoyVersion = "1.35.12";
    public const string NoAccessLog = "/dev/null";

    public required string ProxyId { get; init; }

    /// <summary>The cluster name of the Envoy node.</summary>
    public required string Cluster { get; init; }

    /// <summary>The service that a sidecar represents, or the name of a gateway.</summary>
    public string Service { get; init; } = "";

    public string Datacenter { get; init; } = "";

    /// <summary>The catalog node of the proxy; empty for the agent's node.</summary>
    public string NodeName { get; init; } = "";

    public string Token { get; init; } = "";

    public required XdsConnection Agent { get; init; }

    public required ServiceAddress Admin { get; init; }

    public string AdminAccessLog { get; init; } = NoAccessLog;

    /// <summary>The proxy's <c>Proxy.AccessLogs</c>, which also apply to the admin API.</summary>
    public AccessLogsConfig? AccessLogs { get; init; }

    /// <summary>The address on which to serve <c>/ready</c>, if any.</summary>
    public ServiceAddress? Ready { get; init; }

    /// <summary>Null if the version is unknown. The bootstrap must then work with every supported version.</summary>
    public string? KnownEnvoyVersion { get; init; }

    public string EnvoyVersion => KnownEnvoyVersion ?? DefaultEnvoyVersion;

    public bool OmitDeprecatedTags { get; init; }

    /// <summary>Whether metrics get the partition tags of newer Consul versions.</summary>
    public bool HasPartitionTags { get; init; }

    /// <summary>Null to serve the Prometheus metrics in plaintext.</summary>
    public MetricsTls? PrometheusTls { get; init; }

    /// <summary>Empty to serve the metrics of the admin API.</summary>
    public string PrometheusBackendPort { get; init; } = "";

    public string PrometheusScrapePath { get; init; } = "/metrics";

    /// <summary>The proxy's <c>Proxy.Config</c>.</summary>
    public FreeMap? Config { get; init; }

    /// <summary>Looks up the environment variables that the addresses of stats sinks refer to.</summary>
    public Func<string, string?> Variables { get; init; } = static _ => null;
}

/// <summary>The TLS files of a metrics listener, which Envoy reads.</summary>
/// <param name="CaPem">The CA certificates if <paramref name="CaFile"/> is empty.</param>
internal sealed record MetricsTls(string CertFile, string KeyFile, string CaFile, string CaPem);

/// <summary>How Envoy connects to the agent's gRPC port.</summary>
/// <param name="SocketPath">If not empty, a Unix socket that replaces the address.</param>
/// <param name="CaPem">Null for plaintext. Empty for TLS without verification.</param>
internal sealed record XdsConnection(ServiceAddress Address, string SocketPath = "", string? CaPem = null);

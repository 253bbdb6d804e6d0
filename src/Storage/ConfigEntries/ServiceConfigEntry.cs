using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Default settings for all instances of a service and their downstreams (service-defaults).</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ServiceDefaults, DependencyRank = 1)]
public sealed partial record ServiceConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    /// <summary>Not validated; empty to use the protocol from proxy-defaults.</summary>
    public string Protocol { get; init; } = "";

    [Field(OmitEmpty = true, GoType = "structs.ProxyMode")]
    public string Mode { get; init; } = "";

    public TransparentProxyConfig TransparentProxy { get; init; } = TransparentProxyConfig.None;

    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    public ExposeConfig Expose { get; init; } = ExposeConfig.None;

    /// <summary>If set, the service is outside the mesh and is dialed with this SNI.</summary>
    [Field("ExternalSNI", OmitEmpty = true)]
    public string ExternalSni { get; init; } = "";

    [Field(OmitEmpty = true)]
    public UpstreamConfiguration? UpstreamConfig { get; init; }

    /// <summary><c>strict</c>, <c>permissive</c>, or empty for the default.</summary>
    [Field("MutualTLSMode", OmitEmpty = true, Level = 1)]
    public string MutualTlsMode { get; init; } = "";

    [Field(OmitEmpty = true, Level = 1)]
    public DestinationConfig? Destination { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public long MaxInboundConnections { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public long LocalConnectTimeoutMs { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public long LocalRequestTimeoutMs { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public string BalanceInboundConnections { get; init; } = "";

    [Field(OmitEmpty = true, Level = 1)]
    public IReadOnlyList<EnvoyExtension>? EnvoyExtensions { get; init => field = OptionalBlock.OrNull(value); }

    IConfigEntry IConfigEntry.Normalize() => ServiceDefaultsRules.Normalize(this);

    string? IConfigEntry.Check() => ServiceDefaultsRules.Check(this);
}

/// <summary>Upstream settings for a service's proxies.</summary>
/// <param name="Overrides">Settings for individual upstreams, by service name.</param>
/// <param name="Defaults">Settings for all other upstreams.</param>
[ConsulStruct]
public sealed record UpstreamConfiguration(
    [property: Field(OmitEmpty = true)] IReadOnlyList<UpstreamConfig?>? Overrides,
    [property: Field(OmitEmpty = true)] UpstreamConfig? Defaults);

[ConsulStruct]
public sealed record UpstreamConfig
{
    /// <summary>Empty in the upstream defaults.</summary>
    [Field(OmitEmpty = true)]
    public string Name { get; init; } = "";

    /// <summary>If set, the override applies to the cluster peer's service, and never to the local service of the same name.</summary>
    [Field(OmitEmpty = true, Level = 1)]
    public string Peer { get; init; } = "";

    [Field("EnvoyListenerJSON", OmitEmpty = true)]
    public string EnvoyListenerJson { get; init; } = "";

    [Field("EnvoyClusterJSON", OmitEmpty = true)]
    public string EnvoyClusterJson { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Protocol { get; init; } = "";

    [Field(OmitEmpty = true)]
    public long ConnectTimeoutMs { get; init; }

    [Field(OmitEmpty = true)]
    public UpstreamLimits? Limits { get; init; }

    [Field(OmitEmpty = true)]
    public PassiveHealthCheck? PassiveHealthCheck { get; init; }

    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    [Field(OmitEmpty = true, Level = 1)]
    public string BalanceOutboundConnections { get; init; } = "";
}

/// <summary>Upstream limits: null means unlimited, zero allows nothing.</summary>
[ConsulStruct]
public sealed record UpstreamLimits(
    [property: Field(OmitEmpty = true)] long? MaxConnections,
    [property: Field(OmitEmpty = true)] long? MaxPendingRequests,
    [property: Field(OmitEmpty = true)] long? MaxConcurrentRequests);

[ConsulStruct]
public sealed record PassiveHealthCheck(
    [property: Field("Interval", OmitEmpty = true)] long IntervalNs,
    [property: Field(OmitEmpty = true, GoType = "uint32")] ulong MaxFailures)
{
    /// <summary>Percent. For this field and the following ones, null differs from zero.</summary>
    [Field(OmitEmpty = true, Level = 1, FileKey = "enforcing_consecutive_5xx")]
    public long? EnforcingConsecutive5xx { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public long? MaxEjectionPercent { get; init; }

    [Field("BaseEjectionTime", OmitEmpty = true, Level = 1)]
    public long? BaseEjectionTimeNs { get; init; }
}

/// <summary>The addresses of a service outside the catalog, which is reached through a terminating gateway.</summary>
[ConsulStruct]
public sealed record DestinationConfig
{
    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Addresses { get; init; }

    [Field(OmitEmpty = true)]
    public long Port { get; init; }
}

using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The services that an ingress gateway exposes to clients outside the mesh.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.IngressGateway)]
public sealed partial record IngressGatewayConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field("TLS")]
    public GatewayTlsConfig Tls { get; init; } = GatewayTlsConfig.None;

    public IReadOnlyList<IngressListener>? Listeners { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public IngressServiceConfig? Defaults { get; init => field = OptionalBlock.OrNull(value); }

    IConfigEntry IConfigEntry.Normalize() => GatewayRules.Normalize(this);

    string? IConfigEntry.Check() => GatewayRules.Check(this);
}

[ConsulStruct("GatewayTLSConfig")]
public sealed record GatewayTlsConfig(bool Enabled) : IOptionalBlock
{
    public static readonly GatewayTlsConfig None = new(false);

    [Field("SDS", OmitEmpty = true, Level = 1)]
    public GatewayTlsSdsConfig? Sds { get; init => field = OptionalBlock.OrNull(value); }

    [Field("TLSMinVersion", OmitEmpty = true, Level = 1)]
    public string MinVersion { get; init; } = "";

    [Field("TLSMaxVersion", OmitEmpty = true, Level = 1)]
    public string MaxVersion { get; init; } = "";

    [Field(OmitEmpty = true, Level = 1)]
    public IReadOnlyList<string>? CipherSuites { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => this == None;
}

/// <summary>A certificate that the gateway loads from a secret discovery service.</summary>
[ConsulStruct("GatewayTLSSDSConfig")]
public sealed record GatewayTlsSdsConfig : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public string ClusterName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string CertResource { get; init; } = "";

    bool IOptionalBlock.IsEmpty => this is { ClusterName: "", CertResource: "" };
}

[ConsulStruct("GatewayServiceTLSConfig")]
public sealed record GatewayServiceTlsConfig : IOptionalBlock
{
    [Field("SDS", OmitEmpty = true)]
    public GatewayTlsSdsConfig? Sds { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => Sds is null;
}

/// <summary>The default limits for the services of an ingress gateway.</summary>
[ConsulStruct]
public sealed record IngressServiceConfig : IOptionalBlock
{
    [Field(GoType = "uint32")]
    public ulong MaxConnections { get; init; }

    [Field(GoType = "uint32")]
    public ulong MaxPendingRequests { get; init; }

    [Field(GoType = "uint32")]
    public ulong MaxConcurrentRequests { get; init; }

    [Field(OmitEmpty = true)]
    public PassiveHealthCheck? PassiveHealthCheck { get; init; }

    bool IOptionalBlock.IsEmpty =>
        this is { MaxConnections: 0, MaxPendingRequests: 0, MaxConcurrentRequests: 0, PassiveHealthCheck: null };
}

[ConsulStruct]
public sealed record IngressListener(long Port, string Protocol, IReadOnlyList<IngressService>? Services)
{
    [Field("TLS", OmitEmpty = true, Level = 1)]
    public GatewayTlsConfig? Tls { get; init => field = OptionalBlock.OrNull(value); }
}

/// <param name="Name">A service, or <see cref="ConfigEntryKinds.Wildcard"/>.</param>
/// <param name="Hosts">Host names that route to the service; null and empty are distinct.</param>
[ConsulStruct]
public sealed record IngressService(
    string Name, IReadOnlyList<string>? Hosts, [property: Field(OmitEmpty = true)] SortedMap<string>? Meta)
{
    [Field("TLS", OmitEmpty = true, Level = 1)]
    public GatewayServiceTlsConfig? Tls { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1)]
    public HttpHeaderModifiers? RequestHeaders { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1)]
    public HttpHeaderModifiers? ResponseHeaders { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1, GoType = "uint32")]
    public ulong MaxConnections { get; init; }

    [Field(OmitEmpty = true, Level = 1, GoType = "uint32")]
    public ulong MaxPendingRequests { get; init; }

    [Field(OmitEmpty = true, Level = 1, GoType = "uint32")]
    public ulong MaxConcurrentRequests { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public PassiveHealthCheck? PassiveHealthCheck { get; init; }
}

/// <summary>The services outside the mesh that a terminating gateway routes to.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.TerminatingGateway)]
public sealed partial record TerminatingGatewayConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<LinkedService>? Services { get; init; }

    IConfigEntry IConfigEntry.Normalize() => this with { Kind = ConfigEntryKinds.TerminatingGateway };

    string? IConfigEntry.Check() => GatewayRules.Check(this);
}

/// <param name="Name">A service, or <see cref="ConfigEntryKinds.Wildcard"/>.</param>
[ConsulStruct]
public sealed record LinkedService(
    [property: Field(OmitEmpty = true)] string Name,
    [property: Field("CAFile", OmitEmpty = true)] string CaFile,
    [property: Field(OmitEmpty = true)] string CertFile,
    [property: Field(OmitEmpty = true)] string KeyFile,
    [property: Field("SNI", OmitEmpty = true)] string Sni)
{
    [Field(OmitEmpty = true, Level = 1)]
    public bool DisableAutoHostRewrite { get; init; }
}

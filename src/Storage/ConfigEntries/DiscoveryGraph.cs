using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Describes how traffic to a service is routed, compiled from all relevant config entries.</summary>
[ConsulStruct]
public sealed record CompiledDiscoveryChain
{
    public string ServiceName { get; init; } = "";

    public string Namespace { get; init; } = "";

    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public string Partition { get; init; } = "";

    public string Datacenter { get; init; } = "";

    /// <summary>
    /// Distinguishes chains compiled from the same entries with different overrides; empty when the overrides had no effect.
    /// </summary>
    [Field(OmitEmpty = true)]
    public string CustomizationHash { get; init; } = "";

    /// <summary>The chain consists only of the default resolver of the service itself.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool Default { get; init; }

    public string Protocol { get; init; } = "";

    /// <summary>The metadata of the service's service-defaults entry.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public SortedMap<string>? ServiceMeta { get; init; }

    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public IReadOnlyList<EnvoyExtension>? EnvoyExtensions { get; init => field = OptionalBlock.OrNull(value); }

    /// <summary>A key of <see cref="Nodes"/>.</summary>
    public string StartNode { get; init; } = "";

    public SortedMap<DiscoveryGraphNode> Nodes { get; init; } = SortedMap<DiscoveryGraphNode>.Empty;

    public SortedMap<DiscoveryTarget> Targets { get; init; } = SortedMap<DiscoveryTarget>.Empty;

    /// <summary>The virtual IP that the servers assigned to the service.</summary>
    [Field("AutoVirtualIPs", OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public IReadOnlyList<string>? AutoVirtualIps { get; init; }

    [Field("ManualVirtualIPs", OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public IReadOnlyList<string>? ManualVirtualIps { get; init; }
}

/// <summary>A router, a splitter or a resolver.</summary>
[ConsulStruct]
public sealed record DiscoveryGraphNode
{
    public const string Router = "router";
    public const string Splitter = "splitter";
    public const string ResolverType = "resolver";

    public string Type { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<DiscoveryRoute>? Routes { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<DiscoverySplit>? Splits { get; init; }

    [Field(OmitEmpty = true)]
    public DiscoveryResolver? Resolver { get; init; }

    [Field(OmitEmpty = true)]
    public LoadBalancer? LoadBalancer { get; init; }
}

[ConsulStruct]
public sealed record DiscoveryRoute(
    [property: Field(OmitEmpty = true)] ServiceRoute? Definition, [property: Field(OmitEmpty = true)] string NextNode);

/// <param name="Weight">Percent.</param>
[ConsulStruct]
public sealed record DiscoverySplit([property: Field(OmitEmpty = true)] float Weight, [property: Field(OmitEmpty = true)] string NextNode)
{
    /// <summary>The configured split, with the header changes of the splits that lead to it.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public ServiceSplit? Definition { get; init; }
}

/// <param name="Default">No config entry customizes this resolver.</param>
/// <param name="Target">A key of the chain's targets.</param>
[ConsulStruct]
public sealed record DiscoveryResolver(
    [property: Field("ConnectTimeout", DurationText = true)] long ConnectTimeoutNs,
    [property: Field(OmitEmpty = true)] bool Default,
    string Target,
    [property: Field(OmitEmpty = true)] DiscoveryFailover? Failover)
{
    [Field("RequestTimeout", OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public long RequestTimeoutNs { get; init; }
}

/// <param name="Targets">The failover targets, in the order they are tried.</param>
[ConsulStruct]
public sealed record DiscoveryFailover(IReadOnlyList<string>? Targets);

/// <summary>All instances of a service in a datacenter, or a subset of them.</summary>
[ConsulStruct]
public sealed record DiscoveryTarget
{
    [Field("ConnectTimeout", DurationText = true)]
    public long ConnectTimeoutNs { get; init; }

    [Field("ID")]
    public string Id { get; init; } = "";

    public string Service { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string ServiceSubset { get; init; } = "";

    public string Namespace { get; init; } = "";

    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public string Partition { get; init; } = "";

    public string Datacenter { get; init; } = "";

    /// <summary>If set, the target is a service of that cluster peer, and has no datacenter, SNI or name.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public string Peer { get; init; } = "";

    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    public ServiceResolverSubset Subset { get; init; } = ServiceResolverSubset.None;

    /// <summary>The target is outside the mesh.</summary>
    [Field(OmitEmpty = true)]
    public bool External { get; init; }

    /// <summary>The SNI used to connect to the target.</summary>
    [Field("SNI")]
    public string Sni { get; init; } = "";

    public string Name { get; init; } = "";
}

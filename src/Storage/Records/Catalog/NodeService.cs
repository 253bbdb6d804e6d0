namespace Consul.Fast.Storage.Records;

/// <summary>One instance of a service on a node (Consul's NodeService).</summary>
[ConsulStruct(RaftIndex = 14, EnterpriseMeta = 16)]
public sealed record NodeService
{
    private readonly PeerSlot<Locality> _slot;

    /// <summary>Empty for an ordinary service, otherwise a mesh kind such as <c>connect-proxy</c>.</summary>
    [Field(OmitEmpty = true, GoType = "ServiceKind", Number = 1)]
    public string Kind { get; init; } = "";

    /// <summary>Unique on its node (case-insensitive).</summary>
    [Field("ID", Number = 2)]
    public string Id { get; init; } = "";

    /// <summary>The service name.</summary>
    [Field(Number = 3)]
    public string Service { get; init; } = "";

    [Field(NullAsEmpty = true, Number = 4)]
    public IReadOnlyList<string>? Tags { get; init; }

    [Field(Number = 5)]
    public string Address { get; init; } = "";

    [Field(OmitEmpty = true, Number = 15)]
    public SortedMap<ServiceAddress>? TaggedAddresses { get; init; }

    [Field(Number = 6)]
    public SortedMap<string>? Meta { get; init; }

    [Field(OmitEmpty = true, Number = 7)]
    public long Port { get; init; }

    /// <summary>The named ports. They are stored from state level 4.</summary>
    // Consul's protobuf number is unknown. Its subscribers skip this one.
    [Field(OmitEmpty = true, NotInFilter = true, Number = 1001, Level = ServicePort.Level, Describes = true, Feature = ServicePort.Feature)]
    public IReadOnlyList<ServicePort>? Ports { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Number = 17)]
    public string SocketPath { get; init; } = "";

    [Field(Number = 8)]
    public ServiceWeights? Weights { get; init; }

    [Field(Number = 9)]
    public bool EnableTagOverride { get; init; }

    [Field(OmitEmpty = true, NotInFilter = true, Number = 19, Level = 1, Describes = true, Feature = Locality.Feature)]
    public Locality? Locality { get => _slot.Value; init => _slot = new(Locality.NullIfEmpty(value), _slot.PeerName); }

    [Field(Number = 11)]
    public ServiceProxy Proxy { get; init; } = ServiceProxy.None;

    [Field(Number = 12)]
    public ServiceConnect Connect { get; init; } = ServiceConnect.None;

    [Field(NotCompared = true, NotInJson = true, NotInFilter = true, Number = 13)]
    public bool LocallyRegisteredAsSidecar { get; init; }

    /// <summary>The cluster peer that the row is imported from; empty for a local row.</summary>
    [Field(OmitEmpty = true, Number = 18, Level = ClusterPeering.Level, Feature = ClusterPeering.FeatureName)]
    public string PeerName { get => _slot.PeerName; init => _slot = new(_slot.Value, value); }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>Sets a missing <see cref="Port"/> to the default of the named ports.</summary>
    public NodeService WithDefaultPort() => ServicePort.Resolve(Port, Ports) is var port && port == Port ? this : this with { Port = port };
}

[ConsulStruct]
public readonly record struct ServiceAddress([property: Field(Number = 1)] string Address, [property: Field(Number = 2)] long Port)
{
    /// <summary>
    /// Validates a service address and returns the error, or null. Wildcard addresses are rejected because other hosts cannot reach them.
    /// </summary>
    public static string? Validate(string address) => address is "0.0.0.0" or "::" or "[::]" ? "Invalid service address" : null;
}

[ConsulStruct("Weights")]
public sealed record ServiceWeights([property: Field(Number = 1)] long Passing, [property: Field(Number = 2)] long Warning)
{
    /// <summary>The weights stored when a registration specifies none.</summary>
    public static readonly ServiceWeights Default = new(1, 1);
}

/// <param name="Native">The service is Connect-native.</param>
/// <param name="SidecarService">A proxy to register beside the service, or null; agents leave it out of the catalog.</param>
[ConsulStruct(Lenient = true)]
public sealed record ServiceConnect(
    [property: Field(OmitEmpty = true, Number = 1)] bool Native,
    [property: Field(OmitEmpty = true, NotInFilter = true, Aliases = ["sidecar_service"])] ServiceDefinition? SidecarService)
{
    public static readonly ServiceConnect None = new(false, null);

    /// <summary>Set on imported proxies. The catalog drops it from local instances, as servers without cluster peering do.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true, NotInFilter = true, NotInFiles = true, Number = 4)]
    public PeeringServiceMeta? PeerMeta { get; init; }
}

using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Reads one config entry, or lists all entries of a kind.</summary>
[ConsulStruct]
public sealed class ConfigEntryQuery : QueryRequest
{
    public string Kind { get; set; } = "";

    public string Name { get; set; } = "";
}

/// <summary>Lists the config entries of several kinds.</summary>
[ConsulStruct]
public sealed class ConfigEntryListAllRequest : QueryRequest
{
    /// <summary>The kinds to list. If empty, defaults to the kinds that older Consul versions support.</summary>
    public IReadOnlyList<string>? Kinds { get; set; }
}

[ConsulStruct]
public sealed record ConfigEntryDeleteResponse([property: Field(OmitEmptyInMsgPack = true)] bool Deleted);

/// <summary>Requests the central configuration of a proxy.</summary>
[ConsulStruct]
public sealed class ServiceConfigRequest : QueryRequest
{
    /// <summary>The proxy's destination service, or a gateway's own name.</summary>
    public string Name { get; set; } = "";

    /// <summary>The mesh gateway configuration from the proxy's registration, which also supplies <c>Mode</c>.</summary>
    public MeshGatewayConfig MeshGateway { get; set; } = MeshGatewayConfig.None;

    public string Mode { get; set; } = "";

    [Field("UpstreamIDs")]
    public IReadOnlyList<ServiceReference>? UpstreamIds { get; set; }

    /// <summary>Upstream names, sent by older callers instead of <c>UpstreamIDs</c>. The reply then uses the legacy format too.</summary>
    public IReadOnlyList<string>? Upstreams { get; set; }

    /// <summary>Sent by agents of Consul 1.15 and later instead of <c>UpstreamIDs</c>. The reply then uses their format too.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public UpstreamNames UpstreamServiceNames { get; set; } = UpstreamNames.None;
}

[ConsulStruct("ServiceID")]
public sealed record ServiceReference([property: Field("ID")] string Id)
{
    public static readonly ServiceReference None = new("");
}

/// <summary>A proxy's configuration, resolved from the config entries.</summary>
[ConsulStruct(IsReply = true)]
public sealed record ServiceConfigResponse
{
    public FreeMap? ProxyConfig { get; init; }

    /// <summary>Set for callers that do not send <c>UpstreamIDs</c>.</summary>
    public NamedUpstreamConfigs? UpstreamConfigs { get; init; }

    [Field("UpstreamIDConfigs")]
    public IReadOnlyList<OpaqueUpstreamConfig>? UpstreamIdConfigs { get; init; }

    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    public ExposeConfig Expose { get; init; } = ExposeConfig.None;

    public TransparentProxyConfig TransparentProxy { get; init; } = TransparentProxyConfig.None;

    public string Mode { get; init; } = "";

    [Field("MutualTLSMode", OmitEmptyInMsgPack = true)]
    public string MutualTlsMode { get; init; } = "";

    [Field(OmitEmptyInMsgPack = true)]
    public DestinationConfig? Destination { get; init; }

    [Field(OmitEmptyInMsgPack = true)]
    public AccessLogsConfig? AccessLogs { get; init; }

    [Field(OmitEmptyInMsgPack = true)]
    public SortedMap<string>? Meta { get; init; }

    [Field(OmitEmptyInMsgPack = true)]
    public IReadOnlyList<EnvoyExtension>? EnvoyExtensions { get; init; }
}

[ConsulStruct]
public sealed record OpaqueUpstreamConfig(ServiceReference Upstream, FreeMap? Config);

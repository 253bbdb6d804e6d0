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

    /// <summary>The legacy format, keyed by upstream name.</summary>
    public SortedMap<FreeMap?>? UpstreamConfigs { get; init; }

    [Field("UpstreamIDConfigs")]
    public IReadOnlyList<OpaqueUpstreamConfig>? UpstreamIdConfigs { get; init; }

    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    public ExposeConfig Expose { get; init; } = ExposeConfig.None;

    public TransparentProxyConfig TransparentProxy { get; init; } = TransparentProxyConfig.None;

    public string Mode { get; init; } = "";
}

[ConsulStruct]
public sealed record OpaqueUpstreamConfig(ServiceReference Upstream, FreeMap? Config);

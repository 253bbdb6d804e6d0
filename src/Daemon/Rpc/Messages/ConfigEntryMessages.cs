using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>One configuration entry, or all of a kind when it is a list.</summary>
[ConsulStruct]
public sealed class ConfigEntryQuery : QueryRequest
{
    public string Kind { get; set; } = "";

    public string Name { get; set; } = "";
}

/// <summary>Configuration entries of several kinds.</summary>
[ConsulStruct]
public sealed class ConfigEntryListAllRequest : QueryRequest
{
    /// <summary>Those that old versions knew when it is empty.</summary>
    public IReadOnlyList<string>? Kinds { get; set; }
}

/// <summary>The central settings of a proxy.</summary>
[ConsulStruct]
public sealed class ServiceConfigRequest : QueryRequest
{
    /// <summary>The service that it stands before; a gateway's own.</summary>
    public string Name { get; set; } = "";

    /// <summary>As registered. So is the next.</summary>
    public MeshGatewayConfig MeshGateway { get; set; } = MeshGatewayConfig.None;

    public string Mode { get; set; } = "";

    [Field("UpstreamIDs")]
    public IReadOnlyList<ServiceReference>? UpstreamIds { get; set; }

    /// <summary>From callers that have no ids: names alone. The answer then is in the old form too.</summary>
    public IReadOnlyList<string>? Upstreams { get; set; }
}

[ConsulStruct("ServiceID")]
public sealed record ServiceReference([property: Field("ID")] string Id)
{
    public static readonly ServiceReference None = new("");
}

/// <summary>What the configuration entries say for a proxy.</summary>
[ConsulStruct(IsReply = true)]
public sealed record ServiceConfigResponse
{
    public FreeMap? ProxyConfig { get; init; }

    /// <summary>By the name of the upstream: the old form.</summary>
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

using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Where calls of a service lead.</summary>
[ConsulStruct]
public sealed class DiscoveryChainRequest : QueryRequest
{
    /// <summary>The service.</summary>
    public string Name { get; set; } = "";

    /// <summary>Where services are whose datacenter nothing names; empty for the datacenter that is asked.</summary>
    public string EvaluateInDatacenter { get; set; } = "";

    /// <summary>Has no meaning in this edition.</summary>
    public string EvaluateInNamespace { get; set; } = "";

    /// <summary>What counts instead of the entries; so do the next two.</summary>
    public MeshGatewayConfig OverrideMeshGateway { get; set; } = MeshGatewayConfig.None;

    public string OverrideProtocol { get; set; } = "";

    [Field("OverrideConnectTimeout")]
    public long OverrideConnectTimeoutNs { get; set; }
}

using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests a service's compiled discovery chain.</summary>
[ConsulStruct]
public sealed class DiscoveryChainRequest : QueryRequest
{
    /// <summary>The service name.</summary>
    public string Name { get; set; } = "";

    /// <summary>The default datacenter for the chain's targets; empty for the request's datacenter.</summary>
    public string EvaluateInDatacenter { get; set; } = "";

    /// <summary>Ignored, because namespaces are an Enterprise feature.</summary>
    public string EvaluateInNamespace { get; set; } = "";

    /// <summary>Like the other <c>Override</c> fields, takes precedence over the config entries.</summary>
    public MeshGatewayConfig OverrideMeshGateway { get; set; } = MeshGatewayConfig.None;

    public string OverrideProtocol { get; set; } = "";

    [Field("OverrideConnectTimeout")]
    public long OverrideConnectTimeoutNs { get; set; }
}

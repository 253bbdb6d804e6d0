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

    /// <summary>
    /// Present if the caller expects the partition in the chain's IDs, as agents of Consul 1.11 and later do. They split each ID at its
    /// dots, and configure no proxy if a part is missing.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public PartitionName EvaluateInPartition { get; set; } = PartitionName.None;

    /// <summary>Like the other <c>Override</c> fields, takes precedence over the config entries.</summary>
    public MeshGatewayConfig OverrideMeshGateway { get; set; } = MeshGatewayConfig.None;

    public string OverrideProtocol { get; set; } = "";

    [Field("OverrideConnectTimeout")]
    public long OverrideConnectTimeoutNs { get; set; }
}

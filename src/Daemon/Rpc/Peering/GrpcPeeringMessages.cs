using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The request to read or delete a peering, or to read its trust bundle.</summary>
[ConsulStruct]
public sealed record GrpcPeeringName([property: Field(Number = 1)] string Name, [property: Field(Number = 2)] string Partition);

[ConsulStruct]
public sealed record GrpcPeeringReply([property: Field(Number = 1)] ClusterPeering? Peering);

/// <summary>The request to list the peerings, or the exported services.</summary>
[ConsulStruct]
public sealed record GrpcPeeringListRequest([property: Field(Number = 1)] string Partition);

[ConsulStruct]
public sealed record GrpcPeeringList(
    [property: Field(Number = 1)] IReadOnlyList<ClusterPeering>? Peerings, [property: Field(Number = 2)] ulong Index);

[ConsulStruct]
public sealed record GrpcTrustBundleReply(
    [property: Field(Number = 1)] ulong Index, [property: Field(Number = 2)] PeeringTrustBundle? Bundle);

[ConsulStruct]
public sealed record GrpcTrustBundleListRequest(
    [property: Field(Number = 1)] string ServiceName, [property: Field(Number = 2)] string Namespace,
    [property: Field(Number = 3)] string Partition, [property: Field(Number = 4)] string Kind);

[ConsulStruct]
public sealed record GrpcTrustBundleList(
    [property: Field(Number = 1)] ulong Index, [property: Field(Number = 2)] IReadOnlyList<PeeringTrustBundle>? Bundles);

[ConsulStruct]
public sealed record GrpcExportedServiceList([property: Field(Number = 1)] IReadOnlyList<ResolvedExportedService>? Services);

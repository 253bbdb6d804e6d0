using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

[ConsulStruct]
public sealed record DataplaneFeatures([property: Field(Number = 1)] IReadOnlyList<DataplaneFeature>? Features);

/// <param name="Feature">1 for watching servers, 2 for signing certificates, 3 for Envoy's bootstrap configuration, 4 for FIPS.</param>
[ConsulStruct]
public sealed record DataplaneFeature([property: Field(Number = 1)] int Feature, [property: Field(Number = 2)] bool Supported);

/// <param name="ProxyId">Replaces <paramref name="ServiceId"/> in later versions of consul-dataplane, which send both.</param>
[ConsulStruct]
public sealed record BootstrapParamsRequest(
    [property: Field(Number = 1)] string NodeId,
    [property: Field(Number = 2)] string NodeName,
    [property: Field(Number = 3)] string ServiceId,
    [property: Field(Number = 4)] string Partition,
    [property: Field(Number = 5)] string Namespace,
    [property: Field(Number = 6)] string ProxyId);

[ConsulStruct]
public sealed record GrpcSignRequest([property: Field(Number = 1)] string Csr);

/// <param name="Wan">Whether to prefer the servers' WAN addresses.</param>
[ConsulStruct]
public sealed record WatchServersRequest([property: Field(Number = 1)] bool Wan);

[ConsulStruct]
public sealed record WatchServersResponse([property: Field(Number = 1)] IReadOnlyList<DiscoveredServer>? Servers);

/// <param name="Address">The address, without a port.</param>
[ConsulStruct]
public sealed record DiscoveredServer(
    [property: Field(Number = 1)] string Id, [property: Field(Number = 2)] string Address, [property: Field(Number = 3)] string Version);

[ConsulStruct]
public sealed record GrpcLoginRequest(
    [property: Field(Number = 1)] string AuthMethod,
    [property: Field(Number = 2)] string BearerToken,
    [property: Field(Number = 3)] SortedMap<string>? Meta,
    [property: Field(Number = 4)] string Namespace,
    [property: Field(Number = 5)] string Partition,
    [property: Field(Number = 6)] string Datacenter);

[ConsulStruct]
public sealed record GrpcLoginResponse([property: Field(Number = 1)] GrpcLoginToken? Token);

[ConsulStruct]
public sealed record GrpcLoginToken([property: Field(Number = 1)] string AccessorId, [property: Field(Number = 2)] string SecretId);

[ConsulStruct]
public sealed record GrpcLogoutRequest([property: Field(Number = 1)] string Token, [property: Field(Number = 2)] string Datacenter);

/// <param name="Id">The ID of the target server; empty to choose the most up-to-date server.</param>
[ConsulStruct]
public sealed record GrpcTransferLeaderRequest([property: Field(Number = 1)] string Id)
{
    public const string Path = "/hashicorp.consul.internal.operator.OperatorService/TransferLeader";
}

namespace Consul.Fast.Storage.Records;

/// <summary>The size of one datacenter's catalog.</summary>
/// <param name="Services">The number of distinct service names.</param>
/// <param name="ConnectServiceInstances">The number of instances of each mesh kind, and of Connect-native instances.</param>
/// <param name="BillableServiceInstances">The number of instances without a kind, except those of the <c>consul</c> service.</param>
[ConsulStruct]
public sealed record ServiceUsage(
    long Services, long ServiceInstances, SortedMap<long>? ConnectServiceInstances, long BillableServiceInstances, long Nodes);

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Counts the catalog's contents for usage reports.</summary>
public sealed partial class ClusterState
{
    public QueryResult<ServiceUsage> Usage(WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Nodes);
        WatchRow(watches, "", IndexNames.Services);
        InstanceCounts instances = _lists.GetCounts(Tables);
        var byKind = instances.Mesh.ToDictionary(static kind => kind.Key, static kind => (long)kind.Value);
        byKind[ServiceKinds.ApiGateway] = instances.ApiGateways;
        StateCounts counts = Counts();
        return new QueryResult<ServiceUsage>(
            MaxIndex(IndexNames.Nodes, IndexNames.Services),
            new ServiceUsage(counts.Services, counts.Instances, SortedMap<long>.Create(byKind), instances.Billable, counts.Nodes));
    }

    /// <summary>Returns the number of sidecars and gateways.</summary>
    public int CountProxies()
    {
        InstanceCounts instances = _lists.GetCounts(Tables);
        return instances.Mesh.Values.Sum() - instances.Mesh[ServiceKinds.ConnectNative] + instances.ApiGateways;
    }
}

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
        long apiGateways = 0, billable = 0;
        foreach (ByteMapEntry<NodeService> entry in Tables.Services.All())
        {
            if (entry.Value.Kind == ServiceUsage.ApiGateway) apiGateways++;
            else if (entry.Value is { Kind: "", Service: not "consul" }) billable++;
        }

        var byKind = MeshInstances.ToDictionary(static kind => kind.Key, static kind => (long)kind.Value);
        byKind[ServiceUsage.ApiGateway] = apiGateways;
        StateCounts counts = Counts();
        return new QueryResult<ServiceUsage>(
            MaxIndex(IndexNames.Nodes, IndexNames.Services),
            new ServiceUsage(counts.Services, counts.Instances, SortedMap<long>.Create(byKind), billable, counts.Nodes));
    }
}

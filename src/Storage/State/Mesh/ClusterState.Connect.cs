using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Queries for a service's Connect-capable instances: its proxies and Connect-native instances, ordered by node, then service ID, followed
/// by its terminating gateways.
/// </summary>
public sealed partial class ClusterState
{
    /// <summary>Returns a service's Connect-capable instances.</summary>
    public QueryResult<IReadOnlyList<ServiceInstance>> ConnectServiceNodes(string service, WatchSet? watches)
    {
        WatchScope(watches, WatchTable.ConnectServices, service);
        var instances = new List<ServiceInstance>();
        ulong index = 0;
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        foreach (ByteMapEntry<NodeService> entry in Tables.ServicesByConnect.WithPrefix(scope.Span))
        {
            Node node = GetNode(entry.Key, scope.Span.Length);
            WatchNode(watches, node.Name);
            index = Math.Max(index, Math.Max(node.ModifyIndex, entry.Value.ModifyIndex));
            instances.Add(new ServiceInstance(node, entry.Value));
        }

        foreach (string gateway in GatewaysTo(service, ServiceKinds.TerminatingGateway, watches, ref index))
        {
            QueryResult<IReadOnlyList<ServiceInstance>> found = ServiceNodes(gateway, watches);
            index = Math.Max(index, found.Index);
            instances.AddRange(found.Value);
        }

        index = Math.Max(index, ServiceIndex(service, instances.Count > 0, withChecks: false, watches));
        return new QueryResult<IReadOnlyList<ServiceInstance>>(index, instances);
    }

    /// <summary>
    /// Returns a service's Connect-capable instances with their checks. The index is the maximum over the service names that the instances
    /// are registered under.
    /// </summary>
    public QueryResult<IReadOnlyList<CheckServiceNode>> CheckConnectServiceNodes(string service, WatchSet? watches)
    {
        WatchScope(watches, WatchTable.ConnectServices, service);
        var instances = new List<CheckServiceNode>();
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        ulong index = 0;
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        var checkScope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        foreach (ByteMapEntry<NodeService> entry in Tables.ServicesByConnect.WithPrefix(scope.Span))
        {
            instances.Add(GetHealth(GetNode(entry.Key, scope.Span.Length), entry.Value, ref checkScope));
            if (names.Add(entry.Value.Service))
                index = Math.Max(index, ServiceIndex(entry.Value.Service, exists: true, withChecks: true, watches));
        }

        AddGateways(service, ServiceKinds.TerminatingGateway, instances, watches, ref index);
        if (instances.Count == 0) index = Math.Max(index, ServiceIndex(service, exists: false, withChecks: true, watches: null));
        return new QueryResult<IReadOnlyList<CheckServiceNode>>(index, instances);
    }
}

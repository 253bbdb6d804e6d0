using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Finds the instances that match a prepared query in this datacenter, or among its imports from a cluster peer.</summary>
internal static class ServiceQueryRun
{
    /// <param name="connect">Whether to select Connect-capable instances, regardless of the query's own setting.</param>
    /// <returns>The instances in catalog order; the state store's own list if all of them match.</returns>
    public static IReadOnlyList<CheckServiceNode> Find(ClusterState state, ServiceQuery query, bool connect)
    {
        ClusterState catalog = state.ImportedFrom(query.Peer);
        IReadOnlyList<CheckServiceNode> found = connect || query.Connect
            ? catalog.CheckConnectServiceNodes(query.Service, null).Value
            : catalog.CheckServiceNodes(query.Service, null).Value;
        List<CheckServiceNode>? filtered = null;
        for (int i = 0; i < found.Count; i++)
        {
            if (QuerySelection.Matches(found[i], query)) filtered?.Add(found[i]);
            else filtered ??= [.. found.Take(i)];
        }

        return filtered ?? found;
    }
}

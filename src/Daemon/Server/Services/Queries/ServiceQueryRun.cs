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
            if (IsWanted(found[i], query)) filtered?.Add(found[i]);
            else filtered ??= [.. found.Take(i)];
        }

        return filtered ?? found;
    }

    private static bool IsWanted(CheckServiceNode instance, ServiceQuery query) =>
        IsHealthy(instance, query)
        && HasAll(instance.Node.Meta, query.NodeMeta)
        && HasAll(instance.Service.Meta, query.ServiceMeta)
        && HasTags(instance.Service.Tags ?? [], query.Tags ?? []);

    private static bool IsHealthy(CheckServiceNode instance, ServiceQuery query)
    {
        for (int i = 0; i < instance.Checks.Count; i++)
        {
            HealthCheck check = instance.Checks[i];
            if (query.IgnoreCheckIds?.Contains(check.CheckId) == true) continue;
            if (check.Status == CheckStatus.Critical || (query.OnlyPassing && check.Status != CheckStatus.Passing)) return false;
        }

        return true;
    }

    private static bool HasAll(SortedMap<string>? meta, SortedMap<string>? wanted)
    {
        if (wanted is null) return true;
        foreach ((string key, string value) in wanted)
        {
            if (meta is null || !meta.TryGetValue(key, out string found) || found != value) return false;
        }

        return true;
    }

    /// <summary>Returns whether all required tags are present, and all tags prefixed with <c>!</c> are absent.</summary>
    private static bool HasTags(IReadOnlyList<string> tags, IReadOnlyList<string> wanted)
    {
        for (int i = 0; i < wanted.Count; i++)
        {
            string tag = wanted[i];
            bool isForbidden = tag.StartsWith('!');
            if (tags.Contains(isForbidden ? tag[1..] : tag, StringComparer.OrdinalIgnoreCase) == isForbidden) return false;
        }

        return true;
    }
}

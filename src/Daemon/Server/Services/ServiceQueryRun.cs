using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Finds the instances that match a prepared query in this datacenter.</summary>
internal static class ServiceQueryRun
{
    /// <param name="connect">Whether to select Connect-capable instances, regardless of the query's own setting.</param>
    /// <returns>The instances, shuffled to spread the load.</returns>
    public static CheckServiceNode[] Find(ClusterState state, ServiceQuery query, bool connect)
    {
        IReadOnlyList<CheckServiceNode> found = connect || query.Connect
            ? state.CheckConnectServiceNodes(query.Service, null).Value
            : state.CheckServiceNodes(query.Service, null).Value;
        CheckServiceNode[] kept = [.. found.Where(instance => IsWanted(instance, query))];
        Random.Shared.Shuffle(kept);
        return kept;
    }

    private static bool IsWanted(CheckServiceNode instance, ServiceQuery query) =>
        IsHealthy(instance, query)
        && HasAll(instance.Node.Meta, query.NodeMeta)
        && HasAll(instance.Service.Meta, query.ServiceMeta)
        && HasTags(instance.Service.Tags ?? [], query.Tags ?? []);

    private static bool IsHealthy(CheckServiceNode instance, ServiceQuery query)
    {
        foreach (HealthCheck check in instance.Checks)
        {
            if (query.IgnoreCheckIds?.Contains(check.CheckId) == true) continue;
            if (check.Status == CheckStatus.Critical || (query.OnlyPassing && check.Status != CheckStatus.Passing)) return false;
        }

        return true;
    }

    private static bool HasAll(SortedMap<string>? meta, SortedMap<string>? wanted)
    {
        foreach ((string key, string value) in wanted ?? SortedMap<string>.Empty)
        {
            if (meta is null || !meta.TryGetValue(key, out string found) || found != value) return false;
        }

        return true;
    }

    /// <summary>Returns whether all required tags are present, and all tags prefixed with <c>!</c> are absent.</summary>
    private static bool HasTags(IReadOnlyList<string> tags, IReadOnlyList<string> wanted)
    {
        foreach (string tag in wanted)
        {
            bool isForbidden = tag.StartsWith('!');
            if (tags.Contains(isForbidden ? tag[1..] : tag, StringComparer.OrdinalIgnoreCase) == isForbidden) return false;
        }

        return true;
    }
}

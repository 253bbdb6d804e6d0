using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The conditions that a prepared query places on an instance of its service: health, metadata and tags.</summary>
internal static class QuerySelection
{
    /// <summary>Returns only these conditions of a query, or null if it has none but the default of no critical check.</summary>
    public static ServiceQuery? Extract(ServiceQuery query) =>
        query is { OnlyPassing: true } or { IgnoreCheckIds.Count: > 0 } or { Tags.Count: > 0 } or { NodeMeta.Count: > 0 }
            or { ServiceMeta.Count: > 0 }
            ? new ServiceQuery
            {
                OnlyPassing = query.OnlyPassing,
                IgnoreCheckIds = query.IgnoreCheckIds,
                Tags = query.Tags,
                NodeMeta = query.NodeMeta,
                ServiceMeta = query.ServiceMeta,
            }
            : null;

    public static bool Matches(CheckServiceNode instance, ServiceQuery query) =>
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

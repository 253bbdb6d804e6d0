using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The keys of <see cref="JsonListCache{T}"/> entries. Null means that a result is not worth caching.</summary>
internal static class ListCacheKeys
{
    /// <summary>Returns the given key, unless the result depends on more than the path.</summary>
    public static string? UnlessNarrowed(QueryRequest request, string key) => IsNarrowed(request) ? null : key;

    /// <summary>
    /// Returns the key of an instance list. Rows cached by the agent are the same objects for later requests, however they were filtered.
    /// </summary>
    public static string? ForInstances(ServiceSpecificRequest request)
    {
        if (!request.UseCache)
        {
            if (request.MergeCentralConfig) return null;
            if (!(request.Connect || request.Ingress || request.TagFilter || IsNarrowed(request)))
                return request.PeerName.Length == 0 ? request.ServiceName : $"{request.ServiceName}\n{request.PeerName}";
            // Blocking queries are woken together, so only they benefit from sharing here.
            if (request.MinQueryIndex == 0) return null;
        }

        string narrowing = CacheKeys.GetNarrowing(request);
        return narrowing.Length + request.Token.Length + request.Datacenter.Length == 0
            ? request.ServiceName : string.Join('\n', request.ServiceName, request.Datacenter, request.Token, narrowing);
    }

    private static bool IsNarrowed(QueryRequest request) =>
        request.Filter.Length > 0 || request.NodeMetaFilters is not null || request.Source.Node.Length > 0;
}

using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>GET /v1/kv/?changes</c>. The response is always an object with status 200. An agent that ignores the parameter responds with an array
/// or a 404, so a client cannot mistake that response for a delta.
/// </summary>
internal sealed class KvChangesEndpoint
{
    public static readonly KnownParameters Parameters = KnownParameters.BlockingRead.With("changes", "recurse", "view");

    private static readonly ReadStyle s_style = new(NamespaceCheck.None, MetaHeaders.OnSuccess);
    private static readonly string[] s_conflicts = ["keys", "raw", "separator", "cached", "at"];

    private readonly ReadRoute<KvChangesRequest, KvChangeSet> _route;

    /// <summary>Shares the encoding of a resync, which all consumers of a prefix get together.</summary>
    private readonly JsonListCache<KvChangeSet> _resyncs;

    public KvChangesEndpoint(KvChangeFeeds feeds, ResponseCacheBudget memory)
    {
        _resyncs = new(memory, static (writer, rows) => KvChangeJson.Write(writer, rows[0]), ReferenceEquals);
        _route = new(feeds.NextAsync, s_style, Parse, RenderAsync);
    }

    public ValueTask HandleAsync(HttpExchange exchange) => _route.HandleAsync(exchange);

    private static bool Parse(HttpExchange exchange, KvChangesRequest request)
    {
        QueryParameters query = exchange.Query;
        foreach (string conflict in s_conflicts)
        {
            if (!query.Has(conflict)) continue;
            exchange.Text(StatusCodes.Status400BadRequest, $"Cannot specify ?{conflict} with ?changes");
            return false;
        }

        request.Key = exchange.ArgumentBytes.ToArray();
        request.Recurse = query.Has("recurse");
        request.View = StreamEventId.FindView(query);
        return request.Recurse || exchange.RequireArgument("Missing key name");
    }

    private async ValueTask RenderAsync(ReadResponse response, KvChangesRequest request, KvChangeSet set)
    {
        bool isLong = set.Entries.Count + set.Commits.Count >= ConnectionThread.LongList;
        if (isLong && !Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();
        if (isLong && set.Resync && request.MinQueryIndex > 0) await _resyncs.SendAsync(response, response.Path, [set]);
        else await response.JsonAsync(set, KvChangeJson.Write);
    }
}

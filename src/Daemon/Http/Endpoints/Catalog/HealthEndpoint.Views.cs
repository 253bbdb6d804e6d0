using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <content>Serves service health from the agent's materialized views.</content>
internal sealed partial class HealthEndpoint
{
    private BlockingRead<ViewQuery, ServiceState> ViewRead => field ??= new(FetchFromViewAsync, RenderViewAsync);

    /// <summary>
    /// Returns whether a view can serve the request. Views cannot sort by distance or merge config entries, and may stream from any server.
    /// </summary>
    private bool IsViewed(ServiceSpecificRequest request) => views is not null && (request.UseCache || request.MinQueryIndex > 0)
        && !request.RequireConsistent && !request.Ingress && !request.MergeCentralConfig && request.Source.Node.Length == 0;

    /// <summary>Serves the request from a view. Completes synchronously if the view already has the result.</summary>
    /// <param name="fallback">Serves a token that this agent cannot resolve.</param>
    private async ValueTask ServeFromViewAsync(
        HttpExchange exchange, ServiceSpecificRequest request, ReadRoute<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>> fallback)
    {
        ResolvedToken? caller = await views!.ResolveAsync(request);
        if (caller?.Error is not null)
        {
            await fallback.ServeAsync(exchange, request);
        }
        else if (InstanceFilter.TryCreate(request, out Predicate<CheckServiceNode>? filter, out string error))
        {
            var query = new ViewQuery(request, views.Open(request, caller, out bool isNew), isNew, filter);
            await ViewRead.ServeAsync(exchange, query, isBlocking: request.MinQueryIndex > 0);
        }
        else
        {
            exchange.Error(error);
        }
    }

    private ValueTask<RpcResult<ServiceState>> FetchFromViewAsync(ViewQuery query) =>
        views!.ReadAsync(query.View, query.Request, query.IsNew, cache.Wakeups.Count);

    private async ValueTask RenderViewAsync(ReadResponse response, ViewQuery query, ServiceState state)
    {
        ServiceSpecificRequest request = query.Request;
        response.WithMeta(state.IndexText, backend: "streaming").WithConsistency(request);
        if (request.UseCache) response.WithCacheStatus();
        RpcResult<IReadOnlyList<CheckServiceNode>> selected = await FilterRunner.SelectAsync(state.Instances, query.Filter);
        await (selected.Error is { } error ? response.ErrorAsync(error) : RenderInstancesAsync(
            response,
            query.Filter is null ? query.View.Name : query.View.Name + CacheKeys.GetNarrowing(request),
            response.Translate(request.Datacenter, selected.Value, WanAddresses.Translate, isCached: true)));
    }

    /// <param name="IsNew">Whether the view was created for this request.</param>
    /// <param name="Filter">Null selects all instances.</param>
    private sealed record ViewQuery(ServiceSpecificRequest Request, ServiceView View, bool IsNew, Predicate<CheckServiceNode>? Filter);
}

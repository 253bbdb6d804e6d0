using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <content>Serves service health from the agent's materialized views.</content>
internal sealed partial class HealthEndpoint
{
    /// <summary>Returns whether a view can serve the request. Views cannot sort by distance, and may stream from any server.</summary>
    private bool IsViewed(ServiceSpecificRequest request) => views is not null && (request.UseCache || request.MinQueryIndex > 0)
        && !request.RequireConsistent && !request.Ingress && request.Source.Node.Length == 0;

    /// <summary>Serves the request from a view. Completes synchronously if the view already has the result.</summary>
    private async ValueTask ViewAsync(HttpExchange exchange, ServiceSpecificRequest request)
    {
        ResolvedToken? caller = await views!.ResolveAsync(request);
        await (caller?.Error is null ? ReadViewAsync(exchange, request, caller) : AskAsync(exchange, request));
    }

    private ValueTask ReadViewAsync(HttpExchange exchange, ServiceSpecificRequest request, ResolvedToken? caller)
    {
        if (!InstanceFilter.TryCreate(request, out Predicate<CheckServiceNode>? keeps, out string error))
        {
            exchange.Error(error);
            return default;
        }

        ServiceView view = views!.Open(request, caller, out bool isNew);
        if (!exchange.TryWake(request, out ValueTask<RpcResult<ServiceState>> next))
        {
            if (view.State is { } state && state.Index > request.MinQueryIndex)
                return AnswerViewAsync(exchange, request, view, state, keeps, isHit: !isNew);
            request.Cancellation = exchange.Aborted;
            next = exchange.SleepOn(request, views.WaitAsync(view, request));
        }

        return WaitForViewAsync(exchange, request, view, next, keeps);
    }

    private async ValueTask WaitForViewAsync(
        HttpExchange exchange, ServiceSpecificRequest request, ServiceView view, ValueTask<RpcResult<ServiceState>> next,
        Predicate<CheckServiceNode>? keeps)
    {
        RpcResult<ServiceState> found = await next;
        if (found.Error is { } error) exchange.Error(error);
        else await AnswerViewAsync(exchange, request, view, found.Value, keeps, isHit: false);
    }

    private async ValueTask AnswerViewAsync(
        HttpExchange exchange, ServiceSpecificRequest request, ServiceView view, ServiceState state, Predicate<CheckServiceNode>? keeps,
        bool isHit)
    {
        exchange.SetViewMeta(state.IndexText);
        if (request.UseCache) exchange.SetCacheHeaders(isHit, isHit ? view.Age : default);
        if (!TryReadPassing(exchange, out bool passing))
        {
            exchange.Text(StatusCodes.Status400BadRequest, BadPassing);
            return;
        }

        if (await exchange.FilterAsync(state.Instances, keeps) is not { } found) return;
        found = ReadAnswers.Translate(exchange, request.Datacenter, found, WanAddresses.Translate, isKept: true);
        request.IsAnsweredHere = true;
        string key = keeps is null ? view.Name : view.Name + CacheKeys.NarrowingOf(request);
        await (passing ? _passing : _all).SendAsync(exchange, request, key, found);
    }
}

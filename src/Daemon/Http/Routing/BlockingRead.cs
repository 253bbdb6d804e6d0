using System.Runtime.CompilerServices;
using Consul.Fast.Net.Tasks;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>Fetches the result of a read. It gets no exchange, because that serves other requests while the read is parked.</summary>
internal delegate ValueTask<RpcResult<TReply>> ReadFetcher<in TRequest, TReply>(TRequest request);

/// <summary>Writes the response to a successful read.</summary>
internal delegate ValueTask ReadRenderer<in TRequest, in TReply>(ReadResponse response, TRequest request, TReply reply);

/// <summary>
/// The two phases of a read that follow parsing: fetch and render. A blocking query on a direct connection is parked between them, so that
/// it holds no exchange while it waits. A result that is available immediately is rendered without allocating. Thread safe.
/// </summary>
internal class BlockingRead<TRequest, TReply>(ReadFetcher<TRequest, TReply> fetch, ReadRenderer<TRequest, TReply> render)
{
    /// <param name="isBlocking">Whether the request waits for a change. Other requests finish too soon to be worth parking.</param>
    public ValueTask ServeAsync(HttpExchange exchange, TRequest request, bool isBlocking)
    {
        ValueTask<RpcResult<TReply>> pending = fetch(request);
        if (pending.IsCompleted || !isBlocking || !exchange.CanPark || !HttpMethods.IsGet(exchange.Method))
            return RespondAsync(exchange, request, pending);
        exchange.Park(new ParkedQuery<TRequest, TReply>(this, request, pending));
        return default;
    }

    /// <summary>Waits for a fetch to complete and renders its result.</summary>
    public ValueTask RespondAsync(HttpExchange exchange, TRequest request, ValueTask<RpcResult<TReply>> pending) =>
        pending.IsCompletedSuccessfully ? RenderAsync(exchange, request, pending.Result) : RenderLaterAsync(exchange, request, pending);

    protected virtual ValueTask RenderAsync(HttpExchange exchange, TRequest request, in RpcResult<TReply> result)
    {
        exchange.OwnsResult = result.Meta.Origin == ResultOrigin.Remote;
        var response = new ReadResponse(exchange, result.Meta);
        return result.Error is { } error ? response.ErrorAsync(error) : render(response, request, result.Value);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask RenderLaterAsync(HttpExchange exchange, TRequest request, ValueTask<RpcResult<TReply>> pending) =>
        await RenderAsync(exchange, request, await pending);
}

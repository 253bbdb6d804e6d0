using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>One kind of the objects of access control: all of them in a list, and each to make, read, change and delete.</summary>
/// <param name="path">Of one: <c>/v1/acl/policy</c>.</param>
/// <param name="listPath">Of all.</param>
/// <param name="idName">As an answer calls an id that is missing: <c>policy ID</c>.</param>
internal abstract class AclObjectEndpoint(RpcServices services, string path, string listPath, string idName)
{
    protected RpcServices Services => services;

    public virtual void Map(RouteTable routes)
    {
        routes.Add(listPath, "GET", ListAsync);
        routes.Add(path, "PUT", exchange => SetAsync(exchange, id: null));
        routes.Add(path + "/", "GET,PUT,DELETE", OneAsync);
    }

    protected abstract ValueTask ListAsync(HttpExchange exchange);

    protected abstract ValueTask ReadAsync(HttpExchange exchange, string id);

    /// <param name="id">Null when a new one is to be made.</param>
    protected abstract ValueTask SetAsync(HttpExchange exchange, string? id);

    protected abstract ValueTask DeleteAsync(HttpExchange exchange, string id);

    protected async ValueTask AnswerListAsync<TRequest, T>(
        HttpExchange exchange, ServiceMethod<TRequest, IReadOnlyList<T>> method, TRequest request,
        Action<Utf8JsonWriter, IReadOnlyList<T>> write, Func<T, bool>? only = null)
        where TRequest : QueryRequest
    {
        if (!exchange.TryPrepare(request)) return;
        RpcResult<IReadOnlyList<T>> result = await exchange.ReadAsync(services, method, request);
        if (exchange.Succeeds(result)) await exchange.JsonListAsync(only is null ? result.Value : [.. result.Value.Where(only)], write);
    }

    /// <summary>One that does not exist is answered without metadata.</summary>
    protected async ValueTask AnswerAsync<TRequest, T>(
        HttpExchange exchange, ServiceMethod<TRequest, T?> method, TRequest request, Action<Utf8JsonWriter, T> write)
        where TRequest : QueryRequest
        where T : class
    {
        if (!exchange.TryPrepare(request)) return;
        RpcResult<T?> result = await exchange.ReadAsync(services, method, request);
        if (result is { Error: null, Value: null }) exchange.Empty(StatusCodes.Status404NotFound);
        else if (exchange.Succeeds(result)) exchange.Json(result.Value!, write);
    }

    private ValueTask OneAsync(HttpExchange exchange)
    {
        string id = exchange.Argument;
        if (HttpMethods.IsPut(exchange.Method)) return SetAsync(exchange, id);
        if (id.Length > 0) return HttpMethods.IsGet(exchange.Method) ? ReadAsync(exchange, id) : DeleteAsync(exchange, id);
        exchange.BadRequest("Missing " + idName);
        return default;
    }
}

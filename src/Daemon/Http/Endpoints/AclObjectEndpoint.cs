using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The list, create, read, update and delete endpoints for one type of ACL object.</summary>
/// <param name="path">The path for a single object, such as <c>/v1/acl/policy</c>.</param>
/// <param name="listPath">The path for the list.</param>
/// <param name="idName">The name of the ID in the "Missing ..." error, such as <c>policy ID</c>.</param>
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

    /// <param name="id">Null to create a new object.</param>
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

    /// <summary>Writes a single object, or a 404 without query metadata if it does not exist.</summary>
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

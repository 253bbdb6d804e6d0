using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Helpers shared by the endpoints that do not report their effective consistency.</summary>
internal static class AclExchange
{
    /// <summary>Parses the common query options. Returns false if an error response has been set.</summary>
    public static bool TryPrepare(this HttpExchange exchange, QueryRequest request)
    {
        if (!exchange.TryParseQueryOptions(request) || exchange.RefusesNamespace()) return false;
        if (request.Datacenter.Length == 0) request.Datacenter = exchange.Options.Datacenter;
        return true;
    }

    /// <summary>Performs a read, and retries it as a stale read if there is no leader.</summary>
    public static async ValueTask<RpcResult<TReply>> ReadOrStaleAsync<TRequest, TReply>(
        this HttpExchange exchange, RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await exchange.ReadAsync(services, method, request);
        if (request.AllowStale || !RpcErrors.IsNoLeader(result.Error ?? "")) return result;
        request.AllowStale = true;
        return await exchange.ReadAsync(services, method, request);
    }

    /// <summary>Sets the query metadata headers, even on failure, and the error response if the RPC failed.</summary>
    /// <returns>True if the RPC succeeded.</returns>
    public static bool Succeeds<T>(this HttpExchange exchange, in RpcResult<T> result)
    {
        exchange.SetMeta(result.Error is null ? result.Meta : default, effectiveConsistency: false);
        if (result.Error is not { } error) return true;
        exchange.Error(error);
        return false;
    }

    /// <summary>Decodes the body as a single object. <c>IsRead</c> is false if an error response has been set.</summary>
    /// <param name="fault">The prefix for decoding errors.</param>
    /// <param name="typeName">The type name used in error messages.</param>
    public static async ValueTask<(bool IsRead, T Value)> ReadAsync<T>(
        this HttpExchange exchange, string fault, string typeName, Func<JsonFields, T> decode)
        where T : class
    {
        T value = null!;
        if (JsonInput.TryParse(await exchange.ReadBodyAsync(), out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, typeName);
            value = decode(fields);
            error = CatalogInput.Fault(fields);
        }

        if (error.Length == 0) return (true, value);
        exchange.BadRequest($"{fault}: {error}");
        return (false, value);
    }

    /// <summary>Writes the result or its error, without query metadata.</summary>
    public static void Answer<T>(this HttpExchange exchange, in RpcResult<T> result, Action<Utf8JsonWriter, T> write)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, write);
    }

    /// <summary>Writes the response to a delete, which succeeds whether or not the object existed.</summary>
    public static void AnswerDeletion<T>(this HttpExchange exchange, in RpcResult<T> result)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.JsonTrue();
    }
}

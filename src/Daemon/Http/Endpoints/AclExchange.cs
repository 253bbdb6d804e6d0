using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>What the endpoints have in common that do not report how consistent they are.</summary>
internal static class AclExchange
{
    /// <summary>Reads the shared parameters of a read. False when the answer is set.</summary>
    public static bool TryPrepare(this HttpExchange exchange, QueryRequest request)
    {
        if (!exchange.TryParseQueryOptions(request) || exchange.RefusesNamespace()) return false;
        if (request.Datacenter.Length == 0) request.Datacenter = exchange.Options.Datacenter;
        return true;
    }

    /// <summary>Makes a read. While nobody leads, old data are better than none.</summary>
    public static async ValueTask<RpcResult<TReply>> ReadOrStaleAsync<TRequest, TReply>(
        this HttpExchange exchange, RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await exchange.ReadAsync(services, method, request);
        if (request.AllowStale || result.Error?.Contains(RpcErrors.NoLeader, StringComparison.Ordinal) != true) return result;
        request.AllowStale = true;
        return await exchange.ReadAsync(services, method, request);
    }

    /// <summary>Sets the metadata headers, on failure as well, and the error answer if there is one.</summary>
    /// <returns>True when there is a value to answer.</returns>
    public static bool Succeeds<T>(this HttpExchange exchange, in RpcResult<T> result)
    {
        exchange.SetMeta(result.Error is null ? result.Meta : default, effectiveConsistency: false);
        if (result.Error is not { } error) return true;
        exchange.Error(error);
        return false;
    }

    /// <summary>Reads the body as one object. False when the answer is set.</summary>
    /// <param name="fault">What stands before the fault of a body.</param>
    /// <param name="typeName">Named in error texts.</param>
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

    /// <summary>Answers an answer without metadata.</summary>
    public static void Answer<T>(this HttpExchange exchange, in RpcResult<T> result, Action<Utf8JsonWriter, T> write)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, write);
    }

    /// <summary>Answers a deletion, which succeeds whether or not there was something.</summary>
    public static void AnswerDeletion<T>(this HttpExchange exchange, in RpcResult<T> result)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.JsonTrue();
    }
}

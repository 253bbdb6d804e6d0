using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Helpers shared by the handlers of writes.</summary>
internal static class WriteExchange
{
    /// <summary>Returns the requested datacenter, defaulting to the local datacenter.</summary>
    public static string TargetDatacenter(this HttpExchange exchange) =>
        exchange.Datacenter() is { Length: > 0 } requested ? requested : exchange.Options.Datacenter;

    /// <summary>Decodes the body as a single object. <c>IsRead</c> is false if an error response has been set.</summary>
    /// <param name="errorPrefix">The prefix for decoding errors.</param>
    /// <param name="typeName">The type name used in error messages.</param>
    /// <param name="ignored">A text field of newer Consul versions that is dropped with a warning.</param>
    public static async ValueTask<(bool IsRead, T Value)> DecodeAsync<T>(
        this HttpExchange exchange, string errorPrefix, string typeName, Func<JsonFields, T> decode, string? ignored = null)
        where T : class
    {
        T value = null!;
        if (JsonInput.TryParse(await exchange.ReadBodyAsync(), out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, typeName);
            value = decode(fields);
            if (ignored is not null && fields.String(ignored).Length > 0) exchange.Warn($"{ignored} is ignored: it is not supported");
            error = CatalogInput.GetError(fields);
        }

        if (error.Length == 0) return (true, value);
        exchange.BadRequest($"{errorPrefix}: {error}");
        return (false, value);
    }

    /// <summary>Responds with the result or its error, without query metadata.</summary>
    public static void Respond<T>(this HttpExchange exchange, in RpcResult<T> result, Action<Utf8JsonWriter, T> write)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, write);
    }

    /// <summary>Responds with the error, or with <c>true</c> regardless of the result's value.</summary>
    public static void RespondTrue<T>(this HttpExchange exchange, in RpcResult<T> result)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.JsonTrue();
    }
}

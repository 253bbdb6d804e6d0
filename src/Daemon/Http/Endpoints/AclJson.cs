using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Encodes ACL objects, whose template variables are spelled according to the agent's API version.</summary>
internal static class AclJson
{
    public static Action<Utf8JsonWriter, T> CreateWriter<T>(HttpOptions options, Action<Utf8JsonWriter, T, JsonForm> write)
    {
        JsonForm form = options.ApiVersion.LowercasesTemplateVariables ? JsonForm.Newer : JsonForm.Catalog;
        return (writer, value) => write(writer, value, form);
    }

    /// <summary>Responds with the result or its error, without query metadata.</summary>
    public static void RespondAcl<T>(this HttpExchange exchange, in RpcResult<T> result, Action<Utf8JsonWriter, T, JsonForm> write) =>
        exchange.Respond(result, CreateWriter(exchange.Options, write));
}

using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Encodes ACL objects, whose template variables are spelled according to the agent's API version.</summary>
internal static class AclJson
{
    /// <summary>Creates the writer for a read. With the newer API version, it has both spellings, so that either finds the value.</summary>
    public static Action<Utf8JsonWriter, T> CreateWriter<T>(HttpOptions options, Action<Utf8JsonWriter, T, JsonForm> write) =>
        Bind(options, write, JsonForm.BothSpellings);

    /// <summary>Responds to a write with its result or its error.</summary>
    public static void RespondAcl<T>(this HttpExchange exchange, in RpcResult<T> result, Action<Utf8JsonWriter, T, JsonForm> write) =>
        exchange.Respond(result, Bind(exchange.Options, write, JsonForm.Newer));

    private static Action<Utf8JsonWriter, T> Bind<T>(HttpOptions options, Action<Utf8JsonWriter, T, JsonForm> write, JsonForm newer)
    {
        JsonForm form = options.ApiVersion.LowercasesTemplateVariables ? newer : JsonForm.Catalog;
        return (writer, value) => write(writer, value, form);
    }
}

using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Encodes a service in the JSON format of the agent endpoints.</summary>
internal static class AgentServiceJson
{
    /// <param name="contentHash">Omitted from the output if empty.</param>
    public static void Write(Utf8JsonWriter writer, NodeService service, string datacenter, string contentHash = "") =>
        RecordJson.Write(writer, AgentService.From(service, datacenter, contentHash), JsonForm.Api);
}

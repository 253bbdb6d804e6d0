using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>A service as the agent's own endpoints show it.</summary>
internal static class AgentServiceJson
{
    /// <param name="contentHash">Empty leaves it out.</param>
    public static void Write(Utf8JsonWriter writer, NodeService service, string datacenter, string contentHash = "") =>
        RecordJson.Write(writer, AgentService.Of(service, datacenter, contentHash), JsonForm.Api);
}

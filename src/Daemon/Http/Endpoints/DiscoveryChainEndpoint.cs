using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/discovery-chain/</c>: the compiled discovery chain of a service.</summary>
/// <param name="cache">Serves reads that allow cached results.</param>
internal sealed class DiscoveryChainEndpoint(AgentCache cache)
{
    public void Map(RouteTable routes) => routes.Add("/v1/discovery-chain/", "GET,POST", ReadAsync);

    private async ValueTask ReadAsync(HttpExchange exchange)
    {
        var request = new DiscoveryChainRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        if (exchange.ArgumentIsEmpty)
        {
            exchange.BadRequest("Missing chain name");
            return;
        }

        if (exchange.RefusesNamespace()) return;
        request.Name = exchange.Argument;
        request.EvaluateInDatacenter = exchange.Query.Get("compile-dc") ?? "";
        if (HttpMethods.IsPost(exchange.Method) && !TryReadOverrides(exchange, await exchange.ReadBodyAsync(), request)) return;
        RpcResult<CompiledDiscoveryChain?> result = await exchange.ReadAsync(cache, CacheTypes.DiscoveryChain, request);
        if (ReadAnswers.Succeeded(exchange, result)) exchange.Json(result.Value, WriteChain);
    }

    /// <summary>Decodes the caller's overrides of config entry settings. Unknown keys are ignored.</summary>
    private static bool TryReadOverrides(HttpExchange exchange, ReadOnlyMemory<byte> body, DiscoveryChainRequest request)
    {
        if (ConfigEntryInput.TryReadObject(body, out ConfigObject? written, out string error))
        {
            var faults = new EntryFaults();
            MeshGatewayConfig gateway = EntryFields.Read(written, "", faults, fields =>
            {
                request.OverrideProtocol = fields.Text("OverrideProtocol", "override_protocol");
                request.OverrideConnectTimeoutNs = fields.DurationNs("OverrideConnectTimeout", "override_connect_timeout");
                return fields.Part("OverrideMeshGateway", "override_mesh_gateway", EntryReaders.MeshGatewayConfig)
                    ?? MeshGatewayConfig.None;
            });
            request.OverrideMeshGateway = gateway;
            error = faults.ValueText ?? "";
        }

        if (error.Length > 0)
        {
            exchange.BadRequest("Request decoding failed: " + error);
            return false;
        }

        if (request.OverrideMeshGateway.Mode is "" or "none" or "local" or "remote") return true;
        exchange.Error(StatusCodes.Status400BadRequest, "Invalid OverrideMeshGateway.Mode parameter");
        return false;
    }

    private static void WriteChain(Utf8JsonWriter writer, CompiledDiscoveryChain? chain)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("Chain"u8);
        RecordJson.Write(writer, chain);
        writer.WriteEndObject();
    }
}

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
    private readonly ReadRoute<DiscoveryChainRequest, CompiledDiscoveryChain?> _read = ReadRoute.Create(
        cache.Fetch(CacheTypes.DiscoveryChain), ReadStyle.Discovery with { Namespace = NamespaceCheck.None },
        parse: static (exchange, request) =>
        {
            request.Name = exchange.Argument;
            request.EvaluateInDatacenter = exchange.Query.Get("compile-dc") ?? "";
            request.EvaluateInPartition = exchange.Options.ApiVersion.HasPartitionsInChains ? PartitionName.Present : PartitionName.None;
            return exchange.RequireArgumentOrBadRequest("Missing chain name") && !exchange.RejectsNamespace();
        },
        render: static (response, _, chain) => response.JsonAsync(chain, WriteChain));

    public void Map(RouteTable routes) =>
        routes.Add("/v1/discovery-chain/", "GET,POST", HandleAsync, new() { Argument = PathArgument.Service, SkipsAudit = true });

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        var request = new DiscoveryChainRequest();
        if (!_read.TryParse(exchange, request)) return;
        if (HttpMethods.IsPost(exchange.Method) && !TryReadOverrides(exchange, await exchange.ReadBodyAsync(), request)) return;
        await _read.ServeAsync(exchange, request);
    }

    /// <summary>Decodes the caller's overrides of config entry settings. Unknown keys are ignored.</summary>
    private static bool TryReadOverrides(HttpExchange exchange, ReadOnlyMemory<byte> body, DiscoveryChainRequest request)
    {
        if (ConfigEntryInput.TryReadObject(body, out ConfigObject? written, out string error))
        {
            var errors = new EntryErrors(kind: "", EntryAuthor.Program);
            MeshGatewayConfig gateway = EntryFields.Read(written, "", errors, fields =>
            {
                request.OverrideProtocol = fields.Text("OverrideProtocol", "override_protocol");
                request.OverrideConnectTimeoutNs = fields.DurationNs("OverrideConnectTimeout", "override_connect_timeout");
                return fields.Part("OverrideMeshGateway", "override_mesh_gateway", EntryReaders.MeshGatewayConfig)
                    ?? MeshGatewayConfig.None;
            });
            request.OverrideMeshGateway = gateway;
            error = errors.ValueText ?? "";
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

using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/federation-state</c>: the mesh gateways of all datacenters.</summary>
internal sealed class FederationEndpoint(RpcServices services)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<FederationState>> s_writeList =
        ReadAnswers.ListWriter<FederationState>(Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<FederationGateway>> s_writeGateways =
        ReadAnswers.ListWriter<FederationGateway>(static (writer, gateway) => RecordJson.Write(writer, gateway, JsonForm.NullLists));

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/internal/federation-states", "GET", ListAsync);
        routes.Add("/v1/internal/federation-states/mesh-gateways", "GET", ListMeshGatewaysAsync);
        routes.Add("/v1/internal/federation-state/", "GET", ReadAsync);
    }

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<IReadOnlyList<FederationState>> result = await exchange.ReadAsync(services, FederationMethods.List, request);
        if (exchange.Succeeds(result)) exchange.Json(result.Value, s_writeList);
    }

    private async ValueTask ListMeshGatewaysAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<DatacenterIndexedCheckServiceNodes> result =
            await exchange.ReadAsync(services, FederationMethods.ListMeshGateways, request);
        if (exchange.Succeeds(result)) exchange.Json(result.Value, WriteByDatacenter);
    }

    private async ValueTask ReadAsync(HttpExchange exchange)
    {
        if (exchange.ArgumentIsEmpty)
        {
            exchange.BadRequest("Missing datacenter name");
            return;
        }

        var request = new FederationStateQuery { Subject = exchange.Argument };
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<FederationState?> result = await exchange.ReadAsync(services, FederationMethods.Get, request);
        // A 404 response has no query metadata.
        if (result is { Error: null, Value: null }) exchange.Empty(StatusCodes.Status404NotFound);
        else if (exchange.Succeeds(result)) exchange.Json((result.Value!, result.Meta), WriteWithMeta);
    }

    /// <summary>Writes a federation state with its lists as stored: unset lists stay null.</summary>
    private static void Write(Utf8JsonWriter writer, FederationState state) => RecordJson.Write(writer, state, JsonForm.NullLists);

    private static void WriteByDatacenter(Utf8JsonWriter writer, DatacenterIndexedCheckServiceNodes found)
    {
        writer.WriteStartObject();
        SortedMap<IReadOnlyList<FederationGateway>?> all = found.DatacenterNodes ?? SortedMap<IReadOnlyList<FederationGateway>?>.Empty;
        foreach ((string datacenter, IReadOnlyList<FederationGateway>? gateways) in all)
        {
            writer.WritePropertyName(datacenter);
            s_writeGateways(writer, gateways ?? []);
        }

        writer.WriteEndObject();
    }

    private static void WriteWithMeta(Utf8JsonWriter writer, (FederationState State, QueryMeta Meta) found)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("State"u8);
        Write(writer, found.State);
        ReadAnswers.WriteMeta(writer, found.Meta, consistencyLevel: "");
        writer.WriteEndObject();
    }
}

using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/federation-state</c>: the mesh gateways of all datacenters.</summary>
internal sealed class FederationEndpoint(RpcServices services)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<FederationState>> s_writeList =
        JsonLists.Writer<FederationState>(Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<FederationGateway>> s_writeGateways =
        JsonLists.Writer<FederationGateway>(static (writer, gateway) => RecordJson.Write(writer, gateway, JsonForm.NullLists));

    public void Map(RouteTable routes)
    {
        routes.Read(
            "/v1/internal/federation-states", services.Fetch(FederationMethods.List), ReadStyle.Global,
            render: static (response, _, states) => response.JsonAsync(states, s_writeList));
        routes.Read(
            "/v1/internal/federation-states/mesh-gateways", services.Fetch(FederationMethods.ListMeshGateways), ReadStyle.Global,
            render: static (response, _, gateways) => response.JsonAsync(gateways, WriteByDatacenter));
        var read = ReadRoute.Create(
            services.Fetch(FederationMethods.Get), ReadStyle.Global with { Headers = MetaHeaders.OnError },
            render: static (response, _, state) =>
                state is null ? response.NotFoundAsync() : response.WithMeta().JsonAsync((state, response.Meta), WriteWithMeta));
        routes.Add("/v1/internal/federation-state/", "GET", exchange => exchange.RequireArgumentOrBadRequest("Missing datacenter name")
            ? read.HandleAsync(exchange, new FederationStateQuery { Subject = exchange.Argument }) : default);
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
        QueryMetaJson.WriteUnfiltered(writer, found.Meta, consistencyLevel: "");
        writer.WriteEndObject();
    }
}

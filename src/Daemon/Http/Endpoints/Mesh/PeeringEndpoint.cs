using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/peering/</c>, <c>/v1/peerings</c>, <c>/v1/exported-services</c> and <c>/v1/operator/peering-*</c>.</summary>
internal sealed class PeeringEndpoint(RpcServices services)
{
    private const string Prefix = "/v1/peering/";
    private const string DecodeFailed = "Body decoding failed";

    private static readonly ReadStyle s_style = new(NamespaceCheck.BeforeOptions, MetaHeaders.None)
    {
        RenderError = static (response, error) => response.ErrorAsync(Describe(error)),
    };

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ClusterPeering>> s_writePeerings =
        JsonLists.Writer<ClusterPeering>(WritePeering);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ResolvedExportedService>> s_writeExports =
        JsonLists.Writer<ResolvedExportedService>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<PeeringHealth>> s_writeHealth =
        JsonLists.Writer<PeeringHealth>(RecordJson.Write);

    private readonly ReadRoute<PeeringReadRequest, ClusterPeering?> _read = ReadRoute.Create(
        services.Fetch(PeeringMethods.Read), s_style, parse: SendToLocalLeader,
        render: static (response, request, peering) => peering is null
            ? response.NotFoundAsync($"Peering not found for {GoText.Quote(request.Name)}")
            : response.WithMeta().JsonAsync(peering, WritePeering));

    public void Map(RouteTable routes)
    {
        routes.Add(Prefix + "token", "POST", GenerateTokenAsync, new() { IsUnsafeToRetry = true, BlockedWith = [] });
        routes.Add(Prefix + "establish", "POST", EstablishAsync, new() { IsUnsafeToRetry = true, BlockedWith = [] });
        routes.Add(Prefix, "GET,DELETE", PeeringAsync, new() { BlockedWith = [] });
        routes.Read(
            "/v1/peerings", services.Fetch(PeeringMethods.List), s_style with { RenderError = RenderListErrorAsync },
            traits: new() { BlockedWith = [] }, parse: SendToLocalLeader,
            render: static (response, _, peerings) =>
                response.WithMeta().JsonAsync([.. peerings.Where(static peering => !peering.IsProvisional)], s_writePeerings));
        routes.Read(
            "/v1/exported-services", services.Fetch(PeeringMethods.ResolvedExports), ReadStyle.Global,
            traits: new() { BlockedWith = ["/v1/config/"] },
            render: static (response, _, exports) => response.JsonAsync(exports, s_writeExports));
        routes.Add(
            "/v1/operator/peering-health", "GET", HealthAsync,
            new() { Parameters = KnownParameters.Read, BlockedWith = [Prefix, "/v1/peerings"] });
        routes.Add(
            "/v1/operator/peering-resume/", "PUT", ResumeAsync, new() { Parameters = KnownParameters.Local, BlockedWith = [Prefix] });
    }

    /// <summary>Ignores <c>?dc</c>, as Consul does, and <c>?stale</c>, because only the leader knows the streams.</summary>
    private static bool SendToLocalLeader(HttpExchange exchange, QueryRequest request)
    {
        request.Datacenter = "";
        request.RequireLeader();
        return true;
    }

    private static ValueTask RenderListErrorAsync(ReadResponse response, string error) =>
        response.Options.ApiVersion.ListsNoPeeringsIfDisabled && PeeringMethods.IsUnavailable(error)
            ? response.JsonAsync([], s_writePeerings) : response.ErrorAsync(Describe(error));

    private ValueTask PeeringAsync(HttpExchange exchange)
    {
        string name = exchange.Path[Prefix.Length..];
        if (name.Length > 0)
        {
            return HttpMethods.IsDelete(exchange.Method)
                ? DeleteAsync(exchange, name) : _read.HandleAsync(exchange, new PeeringReadRequest { Name = name });
        }

        exchange.BadRequest("Must specify a name to fetch.");
        return default;
    }

    private async ValueTask GenerateTokenAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, PeeringGenerateTokenRequest request) =
            await exchange.DecodeAsync(DecodeFailed, "api.PeeringGenerateTokenRequest", RecordInput.PeeringGenerateTokenRequest);
        if (!isRead || IsMissing(exchange, request.PeerName, "PeerName", "generating a new peering token")) return;
        RpcResult<PeeringCreation> result =
            await CreateAsync(exchange, PeeringMethods.GenerateToken, request with { Token = exchange.Token() });
        if (result.Error is { } error) exchange.Error(Describe(error));
        else exchange.Json(new PeeringGenerateTokenResponse(result.Value.PeeringToken), RecordJson.Write);
    }

    private async ValueTask EstablishAsync(HttpExchange exchange)
    {
        const string Action = "establishing a peering";
        if (exchange.RejectsNamespace()) return;
        (bool isRead, PeeringEstablishRequest request) =
            await exchange.DecodeAsync(DecodeFailed, "api.PeeringEstablishRequest", RecordInput.PeeringEstablishRequest);
        if (!isRead || IsMissing(exchange, request.PeerName, "PeerName", Action)) return;
        if (IsMissing(exchange, request.PeeringToken, "PeeringToken", Action)) return;
        RpcResult<PeeringCreation> result =
            await CreateAsync(exchange, PeeringMethods.Establish, request with { Token = exchange.Token() });
        if (result.Error is not { } error) exchange.Json(0, WriteEmptyObject);
        else if (PeeringMethods.IsUnreachable(error)) exchange.Error(StatusCodes.Status503ServiceUnavailable, Describe(error));
        else if (PeeringMethods.IsTokenSpent(error)) exchange.Error(StatusCodes.Status403Forbidden, Describe(error));
        else exchange.Error(Describe(error));
    }

    private async ValueTask<RpcResult<PeeringCreation>> CreateAsync<TRequest>(
        HttpExchange exchange, WriteMethod<TRequest, PeeringCreation> method, TRequest request)
        where TRequest : IDatacenterRequest
    {
        RpcResult<PeeringCreation> result = await services.WriteAsync(exchange, method, request);
        if (result is { Error: null, Value.Warning: not "" and var warning }) exchange.Warn(warning);
        return result;
    }

    private async ValueTask DeleteAsync(HttpExchange exchange, string name)
    {
        if (exchange.RejectsNamespace()) return;
        RpcResult<bool> result = await services.WriteAsync(exchange, PeeringMethods.Delete, new(name, exchange.Token()));
        if (result.Error is { } error) exchange.Error(Describe(error));
        else exchange.Empty();
    }

    private async ValueTask ResumeAsync(HttpExchange exchange)
    {
        string name = exchange.Argument;
        RpcResult<bool> result = await services.WriteAsync(exchange, PeeringMethods.Resume, new(name, exchange.Token()));
        if (result.Error is { } error) exchange.Error(Describe(error));
        else if (result.Value) exchange.Empty();
        else exchange.Text(StatusCodes.Status404NotFound, $"Peering not found for {GoText.Quote(name)}");
    }

    private async ValueTask HealthAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        exchange.Respond(await services.CallAsync(PeeringMethods.Health, request), s_writeHealth);
    }

    private static bool IsMissing(HttpExchange exchange, string value, string field, string action)
    {
        if (value.Length == 0) exchange.BadRequest($"{field} is required in the payload when {action}.");
        return value.Length == 0;
    }

    /// <summary>Removes the prefixes of forwarded RPCs, which Consul's errors lack here, and explains an unknown method.</summary>
    private static string Describe(string error) => RpcErrors.IsUnknownMethod(error)
        ? $"{PrimaryRouting.PeeringDisabled}: the servers are too old for cluster peering"
        : error.Replace(RpcErrors.MakingCallPrefix, "", StringComparison.Ordinal);

    private static void WritePeering(Utf8JsonWriter writer, ClusterPeering peering) =>
        RecordJson.Write(writer, PeeringResponse.Create(peering));

    private static void WriteEmptyObject(Utf8JsonWriter writer, int _)
    {
        writer.WriteStartObject();
        writer.WriteEndObject();
    }
}

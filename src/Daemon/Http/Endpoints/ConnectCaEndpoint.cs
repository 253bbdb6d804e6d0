using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/connect/ca/</c>: the Connect CA.</summary>
internal sealed class ConnectCaEndpoint(RpcServices services)
{
    private const string PemContentType = "application/pem-certificate-chain";

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/connect/ca/roots", "GET", RootsAsync);
        routes.Add("/v1/connect/ca/configuration", "GET,PUT", ConfigurationAsync);
    }

    /// <summary>Parses <c>?pem</c>, which requests the roots as PEM certificates. Returns false if a 400 response has been set.</summary>
    public static bool TryReadPem(HttpExchange exchange, out bool isPem)
    {
        isPem = false;
        if (exchange.Query.Get("pem") is not { Length: > 0 } text || FlagParsers.TryParseBool(text, out isPem)) return true;
        exchange.BadRequest("The 'pem' query parameter must be a boolean value");
        return false;
    }

    /// <summary>Writes all root and intermediate certificates as concatenated PEM.</summary>
    public static void AnswerPem(HttpExchange exchange, IndexedCARoots roots) => exchange.Text(
        StatusCodes.Status200OK,
        string.Concat(roots.Roots.SelectMany(static root => (string[])[root.RootCert, .. root.IntermediateCerts ?? []])),
        PemContentType);

    private ValueTask ConfigurationAsync(HttpExchange exchange) =>
        HttpMethods.IsPut(exchange.Method) ? SetAsync(exchange) : GetAsync(exchange);

    private async ValueTask RootsAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request) || !TryReadPem(exchange, out bool isPem)) return;
        RpcResult<IndexedCARoots> result = await exchange.ReadAsync(services, ConnectCaMethods.Roots, request);
        if (isPem && result.Error is null) AnswerPem(exchange, result.Value);
        else if (exchange.Succeeds(result)) exchange.Json(result.Value, RecordJson.Write);
    }

    private async ValueTask GetAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        exchange.Answer(await services.CallAsync(ConnectCaMethods.ConfigurationGet, request), RecordJson.Write);
    }

    private async ValueTask SetAsync(HttpExchange exchange)
    {
        (bool isRead, CAConfiguration configuration) =
            await exchange.ReadAsync("Request decode failed", "structs.CAConfiguration", RecordInput.CAConfiguration);
        if (!isRead) return;
        var request = new CARequest { Datacenter = exchange.Datacenter(), Configuration = configuration, Token = exchange.Token() };
        RpcResult<bool> result = await services.CallAsync(ConnectCaMethods.ConfigurationSet, request);
        if (result.Error is not { } error) exchange.Empty();
        else if (ConnectCaMethods.IsStateReadOnly(error))
            exchange.BadRequest("Provider State is read-only. It must be omitted or identical to the current value");
        else exchange.Error(error);
    }
}

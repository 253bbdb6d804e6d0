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
        routes.Add("/v1/connect/ca/roots", "GET", CreateRootsRoute(services.Fetch(ConnectCaMethods.Roots)).HandleAsync);
        routes.Add("/v1/connect/ca/configuration", "GET,PUT", ConfigurationAsync, new() { IsUnsafeToRetry = true });
    }

    /// <summary>Creates a read of the CA roots. With <c>?pem</c>, it responds with their certificates and no query metadata.</summary>
    public static ReadRoute<DcSpecificRequest, IndexedCARoots> CreateRootsRoute(ReadFetcher<DcSpecificRequest, IndexedCARoots> fetch) =>
        ReadRoute.Create(
            fetch, ReadStyle.Global with { Headers = MetaHeaders.OnError },
            parse: static (exchange, _) =>
            {
                if (IsPem(exchange.Query) is not null) return true;
                exchange.BadRequest("The 'pem' query parameter must be a boolean value");
                return false;
            },
            render: static (response, _, roots) => IsPem(response.Query) == true
                ? response.TextAsync(StatusCodes.Status200OK, ConcatenatePem(roots), PemContentType)
                : response.WithMeta().JsonAsync(roots, RecordJson.Write));

    /// <summary>Returns the value of <c>?pem</c>, or null if it is invalid.</summary>
    private static bool? IsPem(QueryParameters query) =>
        query.Get("pem") is not { Length: > 0 } text ? false : FlagParsers.TryParseBool(text, out bool isPem) ? isPem : null;

    private static string ConcatenatePem(IndexedCARoots roots) =>
        string.Concat(roots.Roots.SelectMany(static root => (string[])[root.RootCert, .. root.IntermediateCerts ?? []]));

    private ValueTask ConfigurationAsync(HttpExchange exchange) =>
        HttpMethods.IsPut(exchange.Method) ? SetAsync(exchange) : GetAsync(exchange);

    private async ValueTask GetAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        exchange.Respond(await services.CallAsync(ConnectCaMethods.ConfigurationGet, request), RecordJson.Write);
    }

    private async ValueTask SetAsync(HttpExchange exchange)
    {
        (bool isRead, CAConfiguration configuration) =
            await exchange.DecodeAsync("Request decode failed", "structs.CAConfiguration", RecordInput.CAConfiguration);
        if (!isRead) return;
        var request = new CARequest { Datacenter = exchange.Datacenter(), Configuration = configuration, Token = exchange.Token() };
        RpcResult<bool> result = await services.WriteAsync(exchange, ConnectCaMethods.ConfigurationSet, request);
        if (result.Error is not { } error) exchange.Empty();
        else if (ConnectCaMethods.IsStateReadOnly(error))
            exchange.BadRequest("Provider State is read-only. It must be omitted or identical to the current value");
        else exchange.Error(error);
    }
}

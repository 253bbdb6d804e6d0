using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/status/</c>.</summary>
internal sealed class StatusEndpoint(RpcServices services)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/status/leader", "GET", exchange => LeaderAsync(exchange));
        routes.Add("/v1/status/peers", "GET", exchange => PeersAsync(exchange));
    }

    /// <param name="datacenter">Replaces the one that the request names.</param>
    public async ValueTask LeaderAsync(HttpExchange exchange, string? datacenter = null)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        request.Datacenter = datacenter ?? request.Datacenter;
        RpcResult<string> result = await services.CallAsync(StatusMethods.Leader, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, static (writer, leader) => writer.WriteStringValue(leader));
    }

    /// <inheritdoc cref="LeaderAsync"/>
    public async ValueTask PeersAsync(HttpExchange exchange, string? datacenter = null)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        request.Datacenter = datacenter ?? request.Datacenter;
        RpcResult<IReadOnlyList<string>> result = await services.CallAsync(StatusMethods.Peers, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, WriteTexts);
    }

    private static void WriteTexts(Utf8JsonWriter writer, IReadOnlyList<string> texts)
    {
        writer.WriteStartArray();
        foreach (string text in texts) writer.WriteStringValue(text);
        writer.WriteEndArray();
    }
}

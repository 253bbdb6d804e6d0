using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/kv-refresh/</c>. This is separate from <c>/v1/kv/</c>, where Consul would ignore an unknown parameter and erase the value.
/// </summary>
internal sealed class KvRefreshEndpoint(RpcServices services)
{
    private static readonly KnownParameters s_parameters = KnownParameters.Forwarded.With("cas");

    public void Map(RouteTable routes) => routes.Add(
        "/v1/kv-refresh/", "PUT", RefreshAsync,
        new() { Argument = PathArgument.Key, Parameters = s_parameters, BlockedWith = ["/v1/kv/"] });

    private async ValueTask RefreshAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace() || !exchange.RequireArgument("Missing key name")) return;
        if (KnownParameters.RejectsOtherCase(exchange, "cas") || !KvParameters.TryParsePositive(exchange, "cas", out ulong cas)) return;
        // A client that expects a longer TTL would lose its key.
        if (exchange.Query.Has("ttl"))
        {
            exchange.Text(StatusCodes.Status400BadRequest, "A refresh cannot change the TTL; write the key to do that");
            return;
        }

        RpcResult<bool> result = await services.WriteAsync(exchange, KvsMethods.Refresh, new KvRefreshRequest
        {
            Datacenter = exchange.Datacenter() is { Length: > 0 } datacenter ? datacenter : exchange.Options.Datacenter,
            Key = exchange.ArgumentBytes.ToArray(),
            Cas = cas,
            Token = exchange.Token(),
        });
        if (result.Error is not { } error) exchange.JsonTrue();
        else if (KvRefreshErrors.IsMissing(error)) exchange.Text(StatusCodes.Status404NotFound, error);
        else if (KvRefreshErrors.IsConflict(error)) exchange.Text(StatusCodes.Status409Conflict, error);
        else if (!RpcErrors.IsUnknownMethod(error)) exchange.Error(error);
        else exchange.Text(StatusCodes.Status501NotImplemented, $"TTL refreshes need newer servers: {error}");
    }
}

using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/operator/raft/</c>.</summary>
internal sealed class OperatorRaftEndpoint(RpcServices services)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServerCondition>> s_writeServers =
        JsonLists.Writer<ServerCondition>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/operator/raft/configuration", "GET", ConfigurationAsync);
        routes.Add("/v1/operator/raft/peer", "DELETE", RemovePeerAsync);
        routes.Add(
            "/v1/operator/raft/recover", "PUT", RecoverAsync,
            new() { Parameters = KnownParameters.Forwarded.With("give-up"), BlockedWith = ["/v1/operator/raft/peer"] });
        routes.Add(
            "/v1/operator/raft/state-level", "PUT", RaiseLevelAsync,
            new() { Parameters = KnownParameters.Forwarded.With("level"), BlockedWith = [] });
        routes.Add("/v1/operator/raft/transfer-leader", "POST", TransferLeaderAsync, new() { IsUnsafeToRetry = true, BlockedWith = [] });
        routes.Add(
            "/v1/operator/servers", "GET", ServersAsync,
            new() { Parameters = KnownParameters.Read, BlockedWith = ["/v1/operator/raft/configuration"] });
    }

    /// <summary>Lists all servers with their self-reported status. Works without a leader.</summary>
    private async ValueTask ServersAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<IReadOnlyList<ServerCondition>> result = await services.CallAsync(OperatorMethods.Servers, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, s_writeServers);
    }

    private async ValueTask RaiseLevelAsync(HttpExchange exchange)
    {
        if (!int.TryParse(exchange.Query.Get("level"), NumberStyles.None, CultureInfo.InvariantCulture, out int level)
            || level is < 1 or > StateFeature.SupportedLevel)
        {
            exchange.BadRequest($"Invalid level: it must be between 1 and {StateFeature.SupportedLevel}");
            return;
        }

        var request = new RaftRaiseLevelRequest(exchange.Datacenter(), level, exchange.Token());
        RpcResult<bool> result = await services.WriteAsync(exchange, OperatorMethods.RaftRaiseLevel, request);
        if (result.Error is { } error && RpcErrors.IsUnknownMethod(error))
            exchange.BadRequest($"State level {level} needs newer servers: {error}");
        else exchange.RespondTrue(result);
    }

    private async ValueTask TransferLeaderAsync(HttpExchange exchange)
    {
        var request = new RaftTransferLeaderRequest(exchange.Datacenter(), exchange.Query.Get("id") ?? "", exchange.Token());
        RpcResult<bool> result = await services.CallAsync(OperatorMethods.RaftTransferLeader, request);
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        exchange.Json(0, static (writer, _) =>
        {
            writer.WriteStartObject();
            writer.WriteBoolean("Success", true);
            writer.WriteEndObject();
        });
    }

    private async ValueTask RecoverAsync(HttpExchange exchange)
    {
        if (!exchange.Query.Has("give-up"))
        {
            exchange.BadRequest("Must specify ?give-up with the ID of each lost server");
            return;
        }

        var request = new RaftRecoverRequest
        {
            Datacenter = exchange.Datacenter(),
            Token = exchange.Token(),
            GivenUp = exchange.Query.GetAll("give-up"),
        };
        RpcResult<string> result = await services.CallAsync(OperatorMethods.RaftRecover, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, static (writer, leader) => writer.WriteStringValue(leader));
    }

    private async ValueTask ConfigurationAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<RaftConfiguration> result = await services.CallAsync(OperatorMethods.RaftGetConfiguration, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, RecordJson.Write);
    }

    private async ValueTask RemovePeerAsync(HttpExchange exchange)
    {
        bool hasId = exchange.Query.Has("id"), hasAddress = exchange.Query.Has("address");
        if (hasId == hasAddress)
        {
            exchange.BadRequest(hasId
                ? "Must specify only one of ?id or ?address"
                : "Must specify either ?id with the server's ID or ?address with IP:port of peer to remove");
            return;
        }

        var request = new RaftRemovePeerRequest
        {
            Datacenter = exchange.Datacenter(),
            Token = exchange.Token(),
            Id = exchange.Query.Get("id") ?? "",
            Address = exchange.Query.Get("address") ?? "",
        };
        RpcResult<bool> result = hasAddress
            ? await services.CallAsync(OperatorMethods.RaftRemovePeerByAddress, request)
            : await services.CallAsync(OperatorMethods.RaftRemovePeerById, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Empty();
    }
}

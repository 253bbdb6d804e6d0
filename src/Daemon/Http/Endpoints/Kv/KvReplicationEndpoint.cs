using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/operator/kv-replication</c>.</summary>
internal sealed class KvReplicationEndpoint(RpcServices services)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<KvReplicationStatus>> s_write =
        JsonLists.Writer<KvReplicationStatus>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/operator/kv-replication", "GET", StatusAsync, new() { Parameters = KnownParameters.Read, BlockedWith = [] });
    }

    private async ValueTask StatusAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<IReadOnlyList<KvReplicationStatus>> result = await services.CallAsync(KvReplicationMethods.Status, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, s_write);
    }
}

using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/replication</c>.</summary>
internal sealed class AclReplicationEndpoint(RpcServices services)
{
    public void Map(RouteTable routes) => routes.Add("/v1/acl/replication", "GET", StatusAsync);

    private async ValueTask StatusAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!ReadStyle.Acl.TryParseOptions(exchange, request)) return;
        exchange.Respond(await services.CallAsync(AclReplicationMethods.Status, request), RecordJson.Write);
    }
}

using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/login</c> and <c>/v1/acl/logout</c>.</summary>
internal sealed class LoginEndpoint(RpcServices services)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/acl/login", "POST", LoginAsync);
        routes.Add("/v1/acl/logout", "POST", LogoutAsync);
    }

    private async ValueTask LoginAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, LoginParameters login) =
            await exchange.DecodeAsync("Failed to decode request body", "structs.ACLLoginParams", RecordInput.LoginParameters);
        if (!isRead) return;
        // Ignore any token on the request: many clients send one with every request.
        var request = new LoginRequest { Datacenter = exchange.TargetDatacenter(), Auth = login };
        exchange.RespondAcl(await services.WriteAsync(exchange, LoginCalls.Login, request), RecordJson.Write);
    }

    private async ValueTask LogoutAsync(HttpExchange exchange)
    {
        var request = new LogoutRequest { Datacenter = exchange.TargetDatacenter(), Token = exchange.Token() };
        exchange.RespondTrue(await services.WriteAsync(exchange, LoginCalls.Logout, request));
    }
}

using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/auth-method</c> and <c>/v1/acl/auth-methods</c>.</summary>
internal sealed class AuthMethodEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/auth-method", "/v1/acl/auth-methods", "auth method", "name")
{
    protected override HttpHandler CreateListHandler() =>
        ListHandler(LoginCalls.ListMethods, static _ => new AuthMethodListRequest(), RecordJson.Write);

    protected override HttpHandler CreateReadHandler() =>
        ObjectHandler(LoginCalls.ReadMethod, static name => new AuthMethodGetRequest { AuthMethodName = name }, RecordJson.Write);

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, AclAuthMethod method) = await exchange.DecodeAsync(
            "AuthMethod decoding failed", "structs.ACLAuthMethod", RecordInput.AclAuthMethod, ignored: "TokenNameFormat");
        if (!isRead) return;
        string name = id ?? "";
        if (name.Length > 0 && method.Name.Length > 0 && method.Name != name)
        {
            exchange.BadRequest("AuthMethod Name in URL and payload do not match");
            return;
        }

        var request = new AuthMethodSetRequest
        {
            Datacenter = exchange.TargetDatacenter(),
            AuthMethod = name.Length > 0 ? method with { Name = name } : method,
            Token = exchange.Token(),
        };
        exchange.Respond(await Services.WriteAsync(exchange, LoginCalls.SetMethod, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RejectsNamespace()) return;
        var request = new AuthMethodDeleteRequest
        {
            Datacenter = exchange.TargetDatacenter(),
            AuthMethodName = id,
            Token = exchange.Token(),
        };
        RespondDeleted(exchange, await Services.WriteAsync(exchange, LoginCalls.DeleteMethod, request));
    }
}

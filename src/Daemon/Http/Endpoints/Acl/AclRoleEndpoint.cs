using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/role</c> and <c>/v1/acl/roles</c>.</summary>
internal sealed class AclRoleEndpoint(RpcServices services) : AclObjectEndpoint(services, "/v1/acl/role", "/v1/acl/roles", "role")
{
    public override void Map(RouteTable routes)
    {
        base.Map(routes);
        HttpHandler read = ObjectHandler(AclRoleMethods.Read, static name => new RoleGetRequest { RoleName = name }, RecordJson.Write);
        routes.Add(
            "/v1/acl/role/name/", "GET", exchange => exchange.RequireArgumentOrBadRequest("Missing role Name") ? read(exchange) : default,
            new() { Argument = PathArgument.AclObject });
    }

    protected override HttpHandler CreateListHandler() =>
        ListHandler(AclRoleMethods.List, static query => new RoleListRequest { Policy = query.Get("policy") ?? "" }, RecordJson.Write);

    protected override HttpHandler CreateReadHandler() =>
        ObjectHandler(AclRoleMethods.Read, static id => new RoleGetRequest { RoleId = id }, RecordJson.Write);

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, AclRole role) = await exchange.DecodeAsync("Role decoding failed", "structs.ACLRole", RecordInput.AclRole);
        if (!isRead || RejectsTemplatedPolicies(exchange, role.TemplatedPolicies)) return;
        if (role.Id.Length > 0 && role.Id != id)
        {
            exchange.BadRequest("Role ID in URL and payload do not match");
            return;
        }

        var request = new RoleSetRequest
        {
            Datacenter = exchange.Options.Datacenter,
            Role = role with { Id = id ?? "" },
            Token = exchange.Token(),
        };
        exchange.RespondAcl(await Services.WriteAsync(exchange, AclRoleMethods.Set, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RejectsNamespace()) return;
        var request = new RoleDeleteRequest { Datacenter = exchange.Options.Datacenter, RoleId = id, Token = exchange.Token() };
        RespondDeleted(exchange, await Services.WriteAsync(exchange, AclRoleMethods.Delete, request));
    }
}

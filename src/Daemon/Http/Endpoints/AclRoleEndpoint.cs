using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/role</c> and <c>/v1/acl/roles</c>.</summary>
internal sealed class AclRoleEndpoint(RpcServices services) : AclObjectEndpoint(services, "/v1/acl/role", "/v1/acl/roles", "role ID")
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<AclRole>> s_writeList = ReadAnswers.ListWriter<AclRole>(RecordJson.Write);

    public override void Map(RouteTable routes)
    {
        base.Map(routes);
        routes.Add("/v1/acl/role/name/", "GET", NamedAsync);
    }

    protected override ValueTask ListAsync(HttpExchange exchange) => AnswerListAsync(
        exchange, AclRoleMethods.List, new RoleListRequest { Policy = exchange.Query.Get("policy") ?? "" }, s_writeList);

    protected override ValueTask ReadAsync(HttpExchange exchange, string id) =>
        AnswerAsync(exchange, AclRoleMethods.Read, new RoleGetRequest { RoleId = id }, RecordJson.Write);

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RefusesNamespace()) return;
        (bool isRead, AclRole role) = await exchange.ReadAsync("Role decoding failed", "structs.ACLRole", RecordInput.AclRole);
        if (!isRead) return;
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
        exchange.Answer(await Services.CallAsync(AclRoleMethods.Set, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RefusesNamespace()) return;
        var request = new RoleDeleteRequest { Datacenter = exchange.Options.Datacenter, RoleId = id, Token = exchange.Token() };
        exchange.AnswerDeletion(await Services.CallAsync(AclRoleMethods.Delete, request));
    }

    private ValueTask NamedAsync(HttpExchange exchange)
    {
        if (!exchange.ArgumentIsEmpty)
            return AnswerAsync(exchange, AclRoleMethods.Read, new RoleGetRequest { RoleName = exchange.Argument }, RecordJson.Write);
        exchange.BadRequest("Missing role Name");
        return default;
    }
}

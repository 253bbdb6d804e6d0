using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/binding-rule</c> and <c>/v1/acl/binding-rules</c>.</summary>
internal sealed class BindingRuleEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/binding-rule", "/v1/acl/binding-rules", "binding rule")
{
    protected override HttpHandler CreateListHandler() => ListHandler(
        LoginCalls.ListRules, static query => new BindingRuleListRequest { AuthMethod = query.Get("authmethod") ?? "" }, RecordJson.Write);

    protected override HttpHandler CreateReadHandler() =>
        ObjectHandler(LoginCalls.ReadRule, static id => new BindingRuleGetRequest { BindingRuleId = id }, RecordJson.Write);

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, AclBindingRule rule) =
            await exchange.DecodeAsync("BindingRule decoding failed", "structs.ACLBindingRule", RecordInput.AclBindingRule);
        if (!isRead) return;
        if (rule.Id.Length > 0 && rule.Id != id)
        {
            exchange.BadRequest("BindingRule ID in URL and payload do not match");
            return;
        }

        var request = new BindingRuleSetRequest
        {
            Datacenter = exchange.TargetDatacenter(),
            BindingRule = rule with { Id = id ?? "" },
            Token = exchange.Token(),
        };
        exchange.RespondAcl(await Services.WriteAsync(exchange, LoginCalls.SetRule, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RejectsNamespace()) return;
        var request = new BindingRuleDeleteRequest
        {
            Datacenter = exchange.TargetDatacenter(),
            BindingRuleId = id,
            Token = exchange.Token(),
        };
        RespondDeleted(exchange, await Services.WriteAsync(exchange, LoginCalls.DeleteRule, request));
    }
}

using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/binding-rule</c> and <c>/v1/acl/binding-rules</c>.</summary>
internal sealed class BindingRuleEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/binding-rule", "/v1/acl/binding-rules", "binding rule ID")
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<AclBindingRule>> s_writeList =
        ReadAnswers.ListWriter<AclBindingRule>(RecordJson.Write);

    protected override ValueTask ListAsync(HttpExchange exchange) => AnswerListAsync(
        exchange, LoginCalls.ListRules, new BindingRuleListRequest { AuthMethod = exchange.Query.Get("authmethod") ?? "" }, s_writeList);

    protected override ValueTask ReadAsync(HttpExchange exchange, string id) =>
        AnswerAsync(exchange, LoginCalls.ReadRule, new BindingRuleGetRequest { BindingRuleId = id }, RecordJson.Write);

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RefusesNamespace()) return;
        (bool isRead, AclBindingRule rule) =
            await exchange.ReadAsync("BindingRule decoding failed", "structs.ACLBindingRule", RecordInput.AclBindingRule);
        if (!isRead) return;
        if (rule.Id.Length > 0 && rule.Id != id)
        {
            exchange.BadRequest("BindingRule ID in URL and payload do not match");
            return;
        }

        var request = new BindingRuleSetRequest
        {
            Datacenter = exchange.AskedDatacenter(),
            BindingRule = rule with { Id = id ?? "" },
            Token = exchange.Token(),
        };
        exchange.Answer(await Services.CallAsync(LoginCalls.SetRule, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RefusesNamespace()) return;
        var request = new BindingRuleDeleteRequest
        {
            Datacenter = exchange.AskedDatacenter(),
            BindingRuleId = id,
            Token = exchange.Token(),
        };
        exchange.AnswerDeletion(await Services.CallAsync(LoginCalls.DeleteRule, request));
    }
}

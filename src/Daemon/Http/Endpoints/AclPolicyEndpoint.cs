using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/policy</c> and <c>/v1/acl/policies</c>.</summary>
internal sealed class AclPolicyEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/policy", "/v1/acl/policies", "policy ID")
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<PolicyStub>> s_writeList =
        ReadAnswers.ListWriter<PolicyStub>(RecordJson.Write);

    public override void Map(RouteTable routes)
    {
        base.Map(routes);
        routes.Add("/v1/acl/policy/name/", "GET", NamedAsync);
    }

    protected override ValueTask ListAsync(HttpExchange exchange) =>
        AnswerListAsync(exchange, AclPolicyMethods.List, new PolicyListRequest(), s_writeList);

    protected override ValueTask ReadAsync(HttpExchange exchange, string id) =>
        ReadAsync(exchange, new PolicyGetRequest { PolicyId = id });

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RefusesNamespace()) return;
        (bool isRead, AclPolicy policy) = await exchange.ReadAsync("Policy decoding failed", "structs.ACLPolicy", RecordInput.AclPolicy);
        if (!isRead) return;
        if (policy.Id.Length > 0 && policy.Id != id)
        {
            exchange.BadRequest(
                id is null ? "Cannot specify the ID when creating a new policy" : "Policy ID in URL and payload do not match");
            return;
        }

        var request = new PolicySetRequest
        {
            Datacenter = exchange.Options.Datacenter,
            Policy = policy with { Id = id ?? "" },
            Token = exchange.Token(),
        };
        RpcResult<AclPolicy> result = await Services.CallAsync(AclPolicyMethods.Set, request);
        if (result.Error is null) await RulesWarnings.AddAsync(exchange, policy.Rules, policy.Syntax);
        exchange.Answer(result, RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RefusesNamespace()) return;
        var request = new PolicyDeleteRequest { Datacenter = exchange.Options.Datacenter, PolicyId = id, Token = exchange.Token() };
        exchange.AnswerDeletion(await Services.CallAsync(AclPolicyMethods.Delete, request));
    }

    private ValueTask NamedAsync(HttpExchange exchange)
    {
        if (!exchange.ArgumentIsEmpty) return ReadAsync(exchange, new PolicyGetRequest { PolicyName = exchange.Argument });
        exchange.BadRequest("Missing policy Name");
        return default;
    }

    /// <summary>Reads a policy. A missing policy yields "ACL not found", whereas other missing ACL objects yield a 404.</summary>
    private async ValueTask ReadAsync(HttpExchange exchange, PolicyGetRequest request)
    {
        if (!exchange.TryPrepare(request)) return;
        RpcResult<AclPolicy?> result = await exchange.ReadAsync(Services, AclPolicyMethods.Read, request);
        if (!exchange.Succeeds(result)) return;
        if (result.Value is { } policy) exchange.Json(policy, RecordJson.Write);
        else exchange.Error(AccessErrors.NotFound);
    }
}

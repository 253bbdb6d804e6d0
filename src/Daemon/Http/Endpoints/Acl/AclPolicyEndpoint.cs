using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/policy</c> and <c>/v1/acl/policies</c>.</summary>
internal sealed class AclPolicyEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/policy", "/v1/acl/policies", "policy")
{
    private readonly ReadRoute<PolicyGetRequest, AclPolicy?> _read = ReadRoute.Create(
        services.Fetch(AclPolicyMethods.Read), ReadStyle.Acl,
        render: static (response, _, policy) =>
            policy is null ? RespondMissingAsync(response, "policy") : response.JsonAsync(policy, RecordJson.Write));

    public override void Map(RouteTable routes)
    {
        base.Map(routes);
        routes.Add(
            "/v1/acl/policy/name/", "GET",
            exchange => exchange.RequireArgumentOrBadRequest("Missing policy Name")
                ? _read.HandleAsync(exchange, new PolicyGetRequest { PolicyName = exchange.Argument }) : default,
            new() { Argument = PathArgument.AclObject });
    }

    protected override HttpHandler CreateListHandler() =>
        ListHandler(AclPolicyMethods.List, static _ => new PolicyListRequest(), RecordJson.Write);

    protected override HttpHandler CreateReadHandler() =>
        exchange => _read.HandleAsync(exchange, new PolicyGetRequest { PolicyId = exchange.Argument });

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, AclPolicy policy) = await exchange.DecodeAsync("Policy decoding failed", "structs.ACLPolicy", RecordInput.AclPolicy);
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
        RpcResult<AclPolicy> result = await Services.WriteAsync(exchange, AclPolicyMethods.Set, request);
        if (result.Error is null) await RulesWarnings.AddAsync(exchange, policy.Rules, policy.Syntax);
        exchange.Respond(result, RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RejectsNamespace()) return;
        var request = new PolicyDeleteRequest { Datacenter = exchange.Options.Datacenter, PolicyId = id, Token = exchange.Token() };
        RespondDeleted(exchange, await Services.WriteAsync(exchange, AclPolicyMethods.Delete, request));
    }
}

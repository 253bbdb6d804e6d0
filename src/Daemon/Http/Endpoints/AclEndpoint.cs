using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/acl/</c>. If ACLs are disabled, every endpoint returns the "ACL support disabled" error. Clients use its status code to detect
/// whether a cluster has ACLs enabled.
/// </summary>
internal static class AclEndpoint
{
    private static readonly (string Pattern, string Methods)[] Endpoints =
    [
        ("/v1/acl/bootstrap", "PUT"),
        ("/v1/acl/create", "PUT"),
        ("/v1/acl/update", "PUT"),
        ("/v1/acl/destroy/", "PUT"),
        ("/v1/acl/info/", "GET"),
        ("/v1/acl/clone/", "PUT"),
        ("/v1/acl/list", "GET"),
        ("/v1/acl/login", "POST"),
        ("/v1/acl/logout", "POST"),
        ("/v1/acl/replication", "GET"),
        ("/v1/acl/policies", "GET"),
        ("/v1/acl/policy", "PUT"),
        ("/v1/acl/policy/", "GET,PUT,DELETE"),
        ("/v1/acl/policy/name/", "GET"),
        ("/v1/acl/roles", "GET"),
        ("/v1/acl/role", "PUT"),
        ("/v1/acl/role/", "GET,PUT,DELETE"),
        ("/v1/acl/role/name/", "GET"),
        ("/v1/acl/binding-rules", "GET"),
        ("/v1/acl/binding-rule", "PUT"),
        ("/v1/acl/binding-rule/", "GET,PUT,DELETE"),
        ("/v1/acl/auth-methods", "GET"),
        ("/v1/acl/auth-method", "PUT"),
        ("/v1/acl/auth-method/", "GET,PUT,DELETE"),
        ("/v1/acl/rules/translate", "POST"),
        ("/v1/acl/rules/translate/", "GET"),
        ("/v1/acl/templated-policies", "GET"),
        ("/v1/acl/templated-policy/name/", "GET"),
        ("/v1/acl/templated-policy/preview/", "POST"),
        ("/v1/acl/tokens", "GET"),
        ("/v1/acl/token", "PUT"),
        ("/v1/acl/token/self", "GET"),
        ("/v1/acl/token/", "GET,PUT,DELETE"),
        ("/v1/internal/acl/authorize", "POST"),
    ];

    /// <param name="tokens">Resolves tokens to their permissions.</param>
    /// <param name="primary">The primary datacenter, which the legacy endpoints target.</param>
    public static void Map(RouteTable routes, RpcServices services, ITokenResolver tokens, string primary)
    {
        new AclTokenEndpoint(services).Map(routes);
        new AclPolicyEndpoint(services).Map(routes);
        new AclRoleEndpoint(services).Map(routes);
        new AclRulesEndpoint(services, tokens).Map(routes);
        new TemplatedPolicyEndpoint(tokens).Map(routes);
        new AuthMethodEndpoint(services).Map(routes);
        new BindingRuleEndpoint(services).Map(routes);
        new LoginEndpoint(services).Map(routes);
        new AclReplicationEndpoint(services).Map(routes);
        new LegacyAclEndpoint(services, primary).Map(routes);
    }

    public static void MapDisabled(RouteTable routes)
    {
        foreach ((string pattern, string methods) in Endpoints) routes.Add(pattern, methods, Refuse);
    }

    private static ValueTask Refuse(HttpExchange exchange)
    {
        exchange.Text(StatusCodes.Status401Unauthorized, AccessErrors.Disabled);
        return default;
    }
}

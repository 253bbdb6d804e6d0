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

    /// <summary>Registers the same routes as <see cref="Map"/>, without their handlers.</summary>
    public static void MapDisabled(RouteTable routes, RpcServices services)
    {
        var enabled = new RouteTable();
        Map(enabled, services, OpenAccess.Instance, primary: "");
        foreach (Route route in enabled.Routes) routes.Add(route.Pattern, route.Methods, Reject, route.Traits);
    }

    private static ValueTask Reject(HttpExchange exchange)
    {
        exchange.Text(StatusCodes.Status401Unauthorized, AccessErrors.Disabled);
        return default;
    }
}

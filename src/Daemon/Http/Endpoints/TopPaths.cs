using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Decides which part of a request path the viewer of <c>/v1/agent/top</c> may see. The argument after a route's pattern is hidden
/// unless a rule here allows it, so a new route reveals nothing by default.
/// </summary>
internal sealed class TopPaths(RouteTable routes, Authorizer viewer)
{
    /// <param name="request">An HTTP method and a decoded path, or the name of an RPC.</param>
    public string Redact(string request)
    {
        int pathStart = request.IndexOf(' ', StringComparison.Ordinal) + 1;
        if (pathStart == 0) return request;
        string pattern = routes.Match(request.AsSpan(pathStart))?.Pattern ?? "";
        string argument = request[(pathStart + pattern.Length)..];
        // The ACL rules cannot be applied to a truncated name.
        bool isComplete = request.Length < Tally.NameLengthMax;
        if (argument.Length == 0 || (isComplete && MayRead(pattern, argument))) return request;
        string action = pattern == "/v1/query/" ? GetQueryAction(argument) : "";
        return request[..pathStart] + pattern + Secrets.Hidden + action;
    }

    private bool MayRead(string pattern, string argument) => pattern switch
    {
        "/v1/health/state/" => true,
        "/v1/kv/" => viewer.MayReadKey(Encoding.UTF8.GetBytes(argument)),
        "/v1/event/fire/" => viewer.MayRead(AccessResource.Event, argument),
        "/v1/query/" => MayReadQuery(argument[..^GetQueryAction(argument).Length]),

        "/v1/catalog/service/" or "/v1/catalog/connect/" or "/v1/catalog/gateway-services/" or "/v1/discovery-chain/"
            or "/v1/health/service/" or "/v1/health/connect/" or "/v1/health/ingress/" or "/v1/health/checks/"
            or "/v1/agent/health/service/name/" or "/v1/agent/connect/ca/leaf/" or "/v1/internal/ui/service-topology/"
            or "/v1/internal/ui/gateway-services-nodes/" or "/v1/internal/ui/gateway-intentions/" =>
            viewer.MayRead(AccessResource.Service, argument),

        "/v1/catalog/node/" or "/v1/catalog/node-services/" or "/v1/health/node/" or "/v1/coordinate/node/" or "/v1/session/node/"
            or "/v1/internal/ui/node/" or "/v1/agent/force-leave/" =>
            viewer.MayRead(AccessResource.Node, argument),

        // These arguments are not names that ACL rules refer to, so only a viewer who may read the whole catalog sees them.
        "/v1/agent/service/" or "/v1/agent/service/deregister/" or "/v1/agent/service/maintenance/" or "/v1/agent/health/service/id/"
            or "/v1/agent/check/pass/" or "/v1/agent/check/warn/" or "/v1/agent/check/fail/" or "/v1/agent/check/update/"
            or "/v1/agent/check/deregister/" or "/v1/config/" =>
            viewer.MayReadAll(AccessResource.Service) && viewer.MayReadAll(AccessResource.Node),

        "/v1/acl/policy/" or "/v1/acl/policy/name/" or "/v1/acl/role/" or "/v1/acl/role/name/" or "/v1/acl/auth-method/"
            or "/v1/acl/binding-rule/" =>
            viewer.MayRead(AccessResource.Acl),

        _ => false,
    };

    /// <summary>A query's ID is a secret: it lets its holder execute the query with the query's token.</summary>
    private bool MayReadQuery(string name) =>
        !name.Contains('/', StringComparison.Ordinal) && !Guid.TryParse(name, out _) && viewer.MayRead(AccessResource.Query, name);

    private static string GetQueryAction(string argument) =>
        argument.EndsWith("/execute", StringComparison.Ordinal) ? "/execute"
        : argument.EndsWith("/explain", StringComparison.Ordinal) ? "/explain" : "";
}

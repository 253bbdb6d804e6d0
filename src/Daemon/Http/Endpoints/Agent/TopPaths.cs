using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Decides which part of a request path the viewer of <c>/v1/agent/top</c> may see. The argument after a route's pattern is hidden
/// unless the route declares what it names, so a new route reveals nothing by default.
/// </summary>
internal sealed class TopPaths(RouteTable routes, Authorizer viewer)
{
    /// <param name="request">An HTTP method and a decoded path, or the name of an RPC.</param>
    public string Redact(string request)
    {
        int pathStart = request.IndexOf(' ', StringComparison.Ordinal) + 1;
        if (pathStart == 0) return request;
        Route? route = routes.Match(request.AsSpan(pathStart));
        (string pattern, PathArgument kind) = route is null ? ("", PathArgument.Hidden) : (route.Pattern, route.Traits.Argument);
        string argument = request[(pathStart + pattern.Length)..];
        // The ACL rules cannot be applied to a truncated name.
        bool isComplete = request.Length < TopCounter.NameLengthMax;
        if (argument.Length == 0 || (isComplete && MayRead(kind, argument))) return request;
        string action = kind == PathArgument.Query ? GetQueryAction(argument) : "";
        return request[..pathStart] + pattern + Secrets.Hidden + action;
    }

    private bool MayRead(PathArgument kind, string argument) => kind switch
    {
        PathArgument.Public => true,
        PathArgument.Key => viewer.MayReadKey(Encoding.UTF8.GetBytes(argument)),
        PathArgument.Event => viewer.MayRead(AccessResource.Event, argument),
        PathArgument.Service => viewer.MayRead(AccessResource.Service, argument),
        PathArgument.Node => viewer.MayRead(AccessResource.Node, argument),
        PathArgument.Query => MayReadQuery(argument[..^GetQueryAction(argument).Length]),
        PathArgument.CatalogId => viewer.MayReadAll(AccessResource.Service) && viewer.MayReadAll(AccessResource.Node),
        PathArgument.AclObject => viewer.MayRead(AccessResource.Acl),
        _ => false,
    };

    /// <summary>A query's ID is a secret: it lets its holder execute the query with the query's token.</summary>
    private bool MayReadQuery(string name) =>
        !name.Contains('/', StringComparison.Ordinal) && !Guid.TryParse(name, out _) && viewer.MayRead(AccessResource.Query, name);

    private static string GetQueryAction(string argument) =>
        argument.EndsWith("/execute", StringComparison.Ordinal) ? "/execute"
        : argument.EndsWith("/explain", StringComparison.Ordinal) ? "/explain" : "";
}

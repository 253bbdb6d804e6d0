using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/dns/access</c>: reports how much of the catalog the agent's DNS token may read. Contains no secret.</summary>
internal sealed class DnsAccessEndpoint(TokenStore tokens, AgentAuthorization authorization)
{
    public void Map(RouteTable routes) =>
        routes.Add("/v1/internal/dns/access", "GET", authorization.Reads(AccessResource.Agent, ReportAsync), new() { BlockedWith = [] });

    private async ValueTask ReportAsync(HttpExchange exchange)
    {
        string secret = tokens.Dns;
        ResolvedToken token = await authorization.ResolveAsync(secret);
        if (token.IsFromDownPolicy)
        {
            exchange.Error("cannot resolve the DNS token: the servers are unavailable");
        }
        else if (token.Error is { } error && !RpcErrors.IsAclDenied(error))
        {
            exchange.Error(error);
        }
        else
        {
            string kind = secret.Length == 0 ? "anonymous" : secret == tokens.User ? "default" : "dns";
            var access = new DnsAccess(
                kind, token.Error is null, GetCoverage(token.Authorizer, AccessResource.Node),
                GetCoverage(token.Authorizer, AccessResource.Service));
            exchange.Json(access, RecordJson.Write);
        }
    }

    private static string GetCoverage(Authorizer authorizer, AccessResource resource) =>
        authorizer.MayReadAll(resource) ? DnsAccess.All : authorizer.MayReadAny(resource) ? DnsAccess.Some : DnsAccess.None;
}

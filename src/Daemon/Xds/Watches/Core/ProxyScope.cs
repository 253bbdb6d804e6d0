using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Watches.Core;

/// <summary>The token with which a local proxy was registered; empty if it has none.</summary>
internal sealed record ProxyTokenQuery(string ProxyId) : MeshQuery<string>;

/// <summary>The agent's default token; empty if it has none.</summary>
internal sealed record DefaultTokenQuery : MeshQuery<string>;

/// <summary>The permissions of the token that reads this query. There is no value if ACLs are disabled.</summary>
internal sealed record PermissionsQuery : MeshQuery<ResolvedToken>;

/// <summary>
/// The value of another query under the token of a proxy's registration, or else the agent's default token. If that token can no longer
/// load the proxy's certificate and intentions, the token that reads this query replaces it.
/// </summary>
internal sealed record ProxyScope<T>(string ProxyId, MeshQuery<T> Query) : DerivedQuery<T>
    where T : class
{
    public override T? Compute(IMeshSnapshot snapshot)
    {
        var computation = (MeshGraph.Computation)snapshot;
        string? token = snapshot.Get(new ProxyTokenQuery(ProxyId));
        if (token is "") token = snapshot.Get(new DefaultTokenQuery());
        if (token is null) return null;
        if (computation.Token.Length == 0 || computation.Token == token || IsSufficient(computation, token))
            return computation.Get(Query, token);

        snapshot.Warn($"proxy {ProxyId}: reading the mesh with Envoy's token, because the token of the registration was deleted or lacks "
            + "service:write; register the proxy with a valid token");
        return snapshot.Get(Query);
    }

    private bool IsSufficient(MeshGraph.Computation computation, string token) => computation.Get(new PermissionsQuery(), token) switch
    {
        null => true,
        { IsUnknown: true } => false,
        { Authorizer: var authorizer } => computation.Get(new LocalProxyQuery(ProxyId)) is not { Kind: ServiceKinds.ConnectProxy } sidecar
            || authorizer.MayWrite(AccessResource.Service, sidecar.Proxy.DestinationServiceName),
    };
}

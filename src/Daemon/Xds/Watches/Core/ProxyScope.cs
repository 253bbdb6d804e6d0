using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Xds.Watches.Core;

/// <summary>The token with which a local proxy was registered; empty if it has none.</summary>
internal sealed record ProxyTokenQuery(string ProxyId) : MeshQuery<string>;

/// <summary>The agent's default token; empty if it has none.</summary>
internal sealed record DefaultTokenQuery : MeshQuery<string>;

/// <summary>The value of another query under the token of a proxy's registration, or else the agent's default token.</summary>
internal sealed record ProxyScope<T>(string ProxyId, MeshQuery<T> Query) : DerivedQuery<T>
    where T : class
{
    public override T? Compute(IMeshSnapshot snapshot)
    {
        string? token = snapshot.Get(new ProxyTokenQuery(ProxyId));
        if (token is "") token = snapshot.Get(new DefaultTokenQuery());
        return token is null ? null : ((MeshGraph.Computation)snapshot).Get(Query, token);
    }
}

using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>Loads the source queries from the agent cache, the service views, the leaf certificates and the local agent.</summary>
/// <param name="views">Null if the streaming backend is disabled.</param>
internal sealed class MeshSources(AgentCache cache, ServiceViews? views, LeafCertificates leaves, LocalAgent agent, TokenStore tokens)
    : IMeshSources
{
    private readonly LocalSources _local = new(agent, tokens);
    private readonly PermissionMonitor _permissions = new(cache.Authorizer, cache.Time);

    public Task FollowAsync(MeshQuery query, MeshReader reader, ISourceSink sink, CancellationToken stop) => query switch
    {
        LocalProxyQuery proxy => _local.FollowProxyAsync(proxy.ProxyId, sink, stop),
        ProxyTokenQuery proxy => _local.FollowProxyTokenAsync(proxy.ProxyId, sink, stop),
        DefaultTokenQuery => _local.FollowDefaultTokenAsync(sink, stop),
        ExposedChecksQuery checks => _local.FollowExposedChecksAsync(checks.ServiceId, sink, stop),
        PermissionsQuery => _permissions.FollowAsync(reader.Token, sink, stop),
        _ => _permissions.RestartOnChangeAsync(
            reader.Token, restart => new ServerSource(cache, views, leaves, reader.Token, sink, restart).FollowAsync(query), stop),
    };
}

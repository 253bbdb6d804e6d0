using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Daemon.Xds.Watches.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Catalog;

/// <summary>
/// Loads the source queries of catalog proxies on a server: shared values from the server's state, and all others as on any agent. No
/// source watches its token, because a stream replaces its <see cref="MeshReader"/> when the permissions change.
/// </summary>
/// <param name="views">Null if the streaming backend is disabled.</param>
internal sealed class CatalogSources(IProxyCatalog catalog, AgentCache cache, ServiceViews? views, string datacenter) : IMeshSources
{
    /// <summary>
    /// The signing requests that one server has in flight. The requests of all servers fit into the leader's queue at the default rate, so
    /// thousands of new streams neither generate keys for rejected requests nor compete with writes.
    /// </summary>
    internal const int SigningsMax = 4;

    private readonly PermissionMonitor _permissions = new(cache.Authorizer, cache.Time);

    // Each pod has a new token, so the cache must not remember tokens for days.
    private readonly LeafCertificates _leaves =
        new(cache, datacenter, cache.Time) { Retention = TimeSpan.FromHours(1), Signings = new SigningQueue(SigningsMax) };

    public SigningQueue Signings => _leaves.Signings!;

    public Task FollowAsync(MeshQuery query, MeshReader reader, ISourceSink sink, CancellationToken stop)
    {
        switch (query)
        {
            case LocalProxyQuery proxy: return FollowProxyAsync(CatalogProxyName.Parse(proxy.ProxyId), sink, stop);
            case PermissionsQuery: return _permissions.FollowAsync(reader.Token, sink, stop);
            case ExposedChecksQuery:
                // No agent runs the checks of such a proxy.
                sink.Set(Array.Empty<ExposePath>());
                return Task.CompletedTask;
            default:
                return new ServerSource(cache, views, _leaves, reader.Token, sink, stop) { LocalState = reader.IsServer ? catalog : null }
                    .FollowAsync(query);
        }
    }

    private Task FollowProxyAsync(CatalogProxyName name, ISourceSink sink, CancellationToken stop)
    {
        NodeService? last = null;
        return catalog.FollowInstanceAsync(name.Node, name.ServiceId, Report, stop);

        void Report(RpcResult<NodeService?> found)
        {
            if (found.Error is { } error) sink.SetError(error);
            else if (found.Value is { } proxy) sink.Set(last = last is not null && RecordComparison.Same(last, proxy) ? last : proxy);
            else if (last is null) sink.Set(null);
            else sink.SetError($"proxy \"{name.ServiceId}\" was deregistered");
        }
    }
}

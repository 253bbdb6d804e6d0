using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Catalog;
using Consul.Fast.Daemon.Xds.Delta;
using Consul.Fast.Daemon.Xds.Proxyless;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Host;

/// <summary>Creates an agent's xDS watchers, and wires the xDS protocols to the gRPC ports.</summary>
internal sealed class AgentXds : IDisposable
{
    private readonly AgentProcessContext _context;
    private readonly AgentCaches _caches;
    private readonly TokenStore _tokens;
    private readonly (IProxyCatalog Proxies, MeshWatcher Mesh, SigningQueue Signings)? _catalog;

    /// <param name="catalog">Null on a client agent.</param>
    public AgentXds(AgentProcessContext context, AgentCaches caches, LocalAgent agent, TokenStore tokens, IProxyCatalog? catalog)
    {
        (_context, _caches, _tokens) = (context, caches, tokens);
        AgentConfig config = context.Config;
        Mesh = CreateWatcher(new MeshSources(caches.Cache, caches.Views, caches.Leaves, agent, tokens));
        if (catalog is not null)
        {
            var sources = new CatalogSources(catalog, caches.Cache, caches.Views, config.Node.Datacenter);
            _catalog = (catalog, CreateWatcher(sources), sources.Signings);
        }

        MeshWatcher CreateWatcher(IMeshSources sources) =>
            new(MeshAgents.From(config), sources, context.Time, context.Logging.CreateLogger("agent.proxycfg"));
    }

    /// <summary>Watches the resources of local proxies and of proxyless clients.</summary>
    public MeshWatcher Mesh { get; }

    public void AddTo(GrpcRouter router, ITokenResolver callers, TimerWheel timers)
    {
        var streams = new AdsContext(callers, _caches.Cache.Authorizer, timers, _context.Logging.CreateLogger("agent.envoy.xds"));
        var ads = new AdsService(router, streams, _context.Metrics);
        ads.Add(AdsService.DeltaPath, stream => DeltaSession.RunAsync(stream, FindOrigin, timers.Time));
        ads.Add(AdsService.StateOfTheWorldPath, new ProxylessService(Mesh, () => _tokens.User, timers.Time).RunAsync);
    }

    public void Dispose()
    {
        Mesh.Dispose();
        _catalog?.Mesh.Dispose();
    }

    /// <summary>On the server's own node, only the agent's registrations count: anti-entropy removes any other from the catalog.</summary>
    private IProxyOrigin FindOrigin(AdsStream stream, AdsNode node) =>
        _catalog is var (proxies, mesh, signings) && node.NodeName.Length > 0
        && !node.NodeName.Equals(_context.Config.Node.Name, StringComparison.OrdinalIgnoreCase)
            ? new CatalogProxyOrigin(stream, mesh, proxies, signings, new CatalogProxyName(node.NodeName, node.Id))
            : new LocalProxyOrigin(stream, Mesh, node.Id);
}

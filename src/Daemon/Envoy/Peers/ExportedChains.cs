using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>
/// Generates the filter chains, routes and clusters with which a mesh gateway serves exported services. TCP passes through encrypted. For
/// HTTP, the gateway terminates TLS, applies the discovery chain, and reports the caller in <c>x-forwarded-client-cert</c>.
/// </summary>
internal sealed class ExportedChains(ProxyLayoutBuilder layout, ProxyContext proxy)
{
    private readonly HashSet<string> _serverNames = new(StringComparer.OrdinalIgnoreCase);

    public List<JsonObject> FilterChains { get; } = [];

    /// <summary>Whether a filter chain is missing because its data is still loading.</summary>
    public bool IsLoading { get; private set; }

    public void AddAll(TrustedPeers peers)
    {
        IEnumerable<IGrouping<string, TrustedPeer>> exports =
            from export in Load(new ExportedServicesQuery())?.Services ?? SortedMap<IReadOnlyList<ServiceName>?>.Empty
            let peer = peers.Find(export.Key)
            where peer is not null
            from service in export.Value ?? []
            group peer by service.Name;
        foreach (IGrouping<string, TrustedPeer> consumers in exports.OrderBy(static export => export.Key, StringComparer.Ordinal))
            Add(consumers.Key, peers with { Items = new(consumers) });
    }

    private static string NameCluster(DiscoveryTarget target) => $"exported~{(target.Peer.Length > 0 ? target.Id : target.Name)}";

    private T? Load<T>(MeshQuery<T> query)
        where T : class
    {
        IsLoading |= proxy.Snapshot.IsLoading(query);
        return proxy.Snapshot.Get(query);
    }

    private void Add(string service, TrustedPeers consumers)
    {
        // Envoy rejects the listener for a repeated server name, or a partial wildcard.
        string[] serverNames =
            [.. consumers.GetServerNames(service).Where(name => !name.Contains('*', StringComparison.Ordinal) && _serverNames.Add(name))];
        if (serverNames.Length == 0 || Load(new ChainQuery(service, proxy.Datacenter)) is not { } chain) return;

        string statPrefix = $"mesh_gateway_local_peered.{service}.default.default.{proxy.Datacenter}";
        JsonObject? filterChain = AppProtocols.IsHttp(chain.Protocol) ? AddHttp(chain, statPrefix, consumers) : AddTcp(chain, statPrefix);
        if (filterChain is not null) FilterChains.Add(filterChain.ForServerNames(serverNames));
    }

    private JsonObject AddTcp(CompiledDiscoveryChain chain, string statPrefix)
    {
        AddClusters(chain, leaf: null);
        return Listeners.FilterChain(Listeners.TcpProxy(statPrefix, NameCluster(chain.GetTarget(chain.GetNode(chain.StartNode)))));
    }

    private JsonObject? AddHttp(CompiledDiscoveryChain chain, string statPrefix, TrustedPeers consumers)
    {
        string service = chain.ServiceName;
        if (proxy.Snapshot.IsRejected(new GatewayLeafQuery()))
            proxy.Warn($"omitting the exported service {service}; the gateway's token needs mesh:write for HTTP services");
        if (Load(new GatewayLeafQuery()) is not { } leaf) return null;

        AddClusters(chain, leaf);
        JsonArray routes = new ChainRoutes(chain, proxy, NameCluster).CreateAll();
        layout.AddRoutes(Routes.Configuration(proxy, service, Routes.VirtualHost(service, routes)));
        JsonObject manager = ConnectionManagers.WithRds(proxy, statPrefix, chain.Protocol, service);
        JsonObject filterChain = Listeners.FilterChain(
            RbacFilters.CreatePeerIdentityFilter(proxy.Version),
            manager.WithTracing(proxy).WithNormalization(proxy).WithOnlyClientCertificate());
        filterChain["transport_socket"] = TlsContexts.MeshDownstream(proxy, leaf, consumers);
        return filterChain;
    }

    /// <summary>Adds a cluster for the primary target of each resolver. As in Consul, an exported service does not fail over.</summary>
    /// <param name="leaf">Null if the connections are already encrypted.</param>
    private void AddClusters(CompiledDiscoveryChain chain, IssuedCert? leaf)
    {
        foreach (DiscoveryGraphNode node in chain.Nodes.Select(static pair => pair.Value).Where(static node => node.Resolver is not null))
        {
            DiscoveryTarget target = chain.GetTarget(node);
            string name = NameCluster(target);
            JsonObject cluster = ChainClusters.Create(proxy, name, chain, node, new UpstreamConfig());
            if (leaf is not null)
            {
                var identity = new SpiffeService(proxy.Roots.TrustDomain, target.Namespace, target.Datacenter, target.Service);
                cluster["transport_socket"] = TlsContexts.MeshUpstream(proxy, leaf, target.Sni, [identity.ToString()]);
            }

            // A peer must not reach another datacenter or another peer under the gateway's identity.
            bool isLocal = target.Peer.Length == 0 && target.Datacenter == proxy.Datacenter;
            if (!isLocal) proxy.Warn($"the exported service {chain.ServiceName} has no endpoints for {target.Id}, which is not local");
            layout.AddCluster(cluster, new ChainAssignmentQuery(name, new(isLocal ? [target] : [])));
        }
    }
}

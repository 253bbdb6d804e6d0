using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>The part of a mesh gateway that serves cluster peerings: exported services, imported services, and the streams.</summary>
internal sealed class GatewayPeerings(ProxyLayoutBuilder layout, ProxyContext proxy)
{
    private readonly ExportedChains _exports = new(layout, proxy);
    private readonly List<string> _dialedServers = [];
    private bool _isLoading;

    /// <summary>Whether a filter chain is missing because its data is still loading.</summary>
    public bool IsLoading => _isLoading || _exports.IsLoading;

    private bool CarriesStreams => proxy.Mesh.Peering is { PeerThroughMeshGateways: true };

    private string LocalServerName => PeeringNames.ServerName(proxy.Datacenter, proxy.Roots.TrustDomain);

    /// <summary>Adds the clusters and routes. Without peerings, only the trust bundles are watched.</summary>
    public void AddBackends()
    {
        if (CarriesStreams) AddStreams();
        var bundles = new ConsumerBundlesQuery(proxy.Service.Service, ServiceKinds.MeshGateway);
        TrustedPeers? peers = proxy.Snapshot.Get(new TrustedPeersQuery(bundles));
        _isLoading |= peers is null;
        if (peers is not { IsEmpty: false }) return;
        _exports.AddAll(peers);
        AddImports(peers);
    }

    /// <param name="listener">The name of the listener's address.</param>
    public IEnumerable<JsonObject> CreateFilterChains(string listener)
    {
        foreach (JsonObject chain in _exports.FilterChains) yield return chain.DeepClone().AsObject();
        if (CarriesStreams) yield return Forward($"mesh_gateway_local_peering_server.{listener}.{proxy.Datacenter}", LocalServerName);
        foreach (string name in _dialedServers) yield return Forward($"mesh_gateway_remote_peering_servers.{name}", name);

        static JsonObject Forward(string statPrefix, string serverName) =>
            Listeners.FilterChain(Listeners.TcpProxy(statPrefix, serverName)).ForServerNames(serverName);
    }

    /// <summary>The clusters are named after their SNI, so the listener's last filter chain selects them.</summary>
    private void AddImports(TrustedPeers peers)
    {
        var query = new ImportedServicesQuery();
        layout.IsPartial |= proxy.Snapshot.IsLoading(query);
        foreach (PeeredServiceName name in (proxy.Snapshot.Get(query) ?? []).Where(name => peers.Find(name.Peer) is not null))
        {
            if (PeerService.Load(proxy.Snapshot, name.ServiceName.Name, name.Peer, out bool isLoading) is { Connect.Sni: not "" } service)
                GatewayClusters.Add(layout, proxy, service.Connect.Sni, new PeerGatewaysTarget(service.Instances));
            layout.IsPartial |= isLoading;
        }
    }

    private void AddStreams()
    {
        GatewayClusters.Add(layout, proxy, LocalServerName, new AcceptingServersTarget());
        var query = new PeeringsQuery();
        _isLoading |= proxy.Snapshot.IsLoading(query);
        if (proxy.Snapshot.IsRejected(query)) proxy.Warn("omitting the servers of peers; the gateway's token needs peering:read");

        foreach (ClusterPeering peering in (proxy.Snapshot.Get(query) ?? []).Where(static peering => peering.IsDialer && peering.IsActive))
        {
            string name = peering.PeerServerName;
            if (!IsServerName(name))
            {
                proxy.Warn($"omitting the servers of the peer {peering.Name}, because their name is invalid");
                continue;
            }

            // Envoy rejects the listener for a repeated server name.
            if (_dialedServers.Contains(name, StringComparer.OrdinalIgnoreCase)) continue;
            GatewayClusters.Add(layout, proxy, name, new PeerServersTarget(new(peering.DialedAddresses)));
            _dialedServers.Add(name);
        }
    }

    /// <summary>The name comes from the peer's token, and must not capture the connections to a local service or datacenter.</summary>
    private bool IsServerName(string name) => Addresses.IsHostName(name) && name.Split('.') is ["server", _, "peering", _, ..]
        && !name.EndsWith($".{proxy.Roots.TrustDomain}", StringComparison.OrdinalIgnoreCase);
}

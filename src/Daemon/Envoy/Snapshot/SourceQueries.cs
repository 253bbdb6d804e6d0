using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Snapshot;

/// <summary>A proxy or gateway that is registered with this agent, merged with its central configuration.</summary>
internal sealed record LocalProxyQuery(string ProxyId) : MeshQuery<NodeService>;

/// <summary>The HTTP and gRPC checks of a local service that its proxy exposes.</summary>
internal sealed record ExposedChecksQuery(string ServiceId) : MeshQuery<IReadOnlyList<ExposePath>>;

internal sealed record RootsQuery : MeshQuery<IndexedCARoots>;

/// <param name="DnsNames">Additional names in the certificate, separated by commas.</param>
internal sealed record LeafQuery(string Service, string DnsNames = "") : MeshQuery<IssuedCert>;

/// <summary>The certificate with the identity that all mesh gateways of the datacenter share.</summary>
internal sealed record GatewayLeafQuery : MeshQuery<IssuedCert>;

/// <summary>The intentions whose destination matches the service.</summary>
internal sealed record IntentionsQuery(string Service) : MeshQuery<MatchedIntentions>;

/// <param name="Intentions">Highest precedence first.</param>
/// <param name="HasPeers">Whether the servers have the trust bundle of any cluster peer. If not, a sidecar watches no peering data.</param>
internal sealed record MatchedIntentions(IReadOnlyList<Intention> Intentions, bool HasPeers = false);

/// <summary>The services that the intentions allow a service to connect to.</summary>
internal sealed record AllowedUpstreamsQuery(string Service) : MeshQuery<IReadOnlyList<ServiceName>>;

/// <summary>The destinations outside the catalog that the intentions allow a service to connect to.</summary>
internal sealed record AllowedDestinationsQuery(string Service) : MeshQuery<IReadOnlyList<ServiceName>>;

/// <summary>The instances of the terminating gateways that link a destination.</summary>
internal sealed record DestinationGatewaysQuery(string Service) : MeshQuery<IReadOnlyList<CheckServiceNode>>;

/// <summary>A discovery chain. The optional members override the config entries.</summary>
internal sealed record ChainQuery(
    string Service, string Datacenter, string Protocol = "", long ConnectTimeoutNs = 0, string MeshGatewayMode = "")
    : MeshQuery<CompiledDiscoveryChain>;

/// <summary>The instances of a service with their checks, healthy or not.</summary>
/// <param name="Connect">Selects the proxies and Connect-native instances of the service.</param>
internal sealed record InstancesQuery(string Service, string Datacenter, bool Connect, string Filter = "", string Tag = "")
    : MeshQuery<IReadOnlyList<CheckServiceNode>>
{
    /// <summary>Selects the instances that the datacenter has imported from this cluster peer; empty for its own.</summary>
    public string Peer { get; init; } = "";
}

/// <summary>The Connect instances that a prepared query returns.</summary>
internal sealed record PreparedInstancesQuery(string Name, string Datacenter) : MeshQuery<IReadOnlyList<CheckServiceNode>>;

/// <summary>The mesh gateways in the catalog of a datacenter.</summary>
internal sealed record MeshGatewaysQuery(string Datacenter) : MeshQuery<IReadOnlyList<CheckServiceNode>>;

/// <summary>The mesh gateways of every datacenter, according to the federation states.</summary>
internal sealed record FederatedGatewaysQuery : MeshQuery<DatacenterIndexedCheckServiceNodes>;

internal sealed record DatacentersQuery : MeshQuery<IReadOnlyList<string>>;

/// <summary>The names of all services in the local datacenter.</summary>
internal sealed record ServiceNamesQuery : MeshQuery<IReadOnlyList<ServiceName>>;

/// <summary>The services that are linked to an ingress or terminating gateway.</summary>
internal sealed record GatewayServicesQuery(string Gateway) : MeshQuery<IReadOnlyList<GatewayService>>;

/// <summary>The central configuration of a service: its service defaults merged with the proxy defaults.</summary>
internal sealed record CentralConfigQuery(string Service) : MeshQuery<ServiceConfigResponse>;

/// <summary>The config entry with this name, if it exists, or all entries of the kind if the name is empty.</summary>
internal sealed record ConfigEntriesQuery(string Kind, string Name = "") : MeshQuery<IReadOnlyList<IConfigEntry>>;

/// <summary>The trust bundle of a cluster peer, if it exists.</summary>
internal sealed record TrustBundleQuery(string Peer) : MeshQuery<IReadOnlyList<PeeringTrustBundle>>;

/// <summary>The trust bundles of the cluster peers to which a service is exported, or of all peers for a mesh gateway.</summary>
internal sealed record ConsumerBundlesQuery(string Service, string Kind = "") : MeshQuery<IReadOnlyList<PeeringTrustBundle>>;

/// <summary>The mesh services that cluster peers have exported to this datacenter.</summary>
internal sealed record ImportedServicesQuery : MeshQuery<IReadOnlyList<PeeredServiceName>>;

/// <summary>The mesh services that this datacenter exports, by cluster peer.</summary>
internal sealed record ExportedServicesQuery : MeshQuery<IndexedExportedServiceList>;

internal sealed record PeeringsQuery : MeshQuery<IReadOnlyList<ClusterPeering>>;

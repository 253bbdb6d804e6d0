using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>The resource that a gRPC client gets for a name. Every name has one, because a missing resource blocks calls.</summary>
internal sealed record ProxylessQuery(ResourceType Type, string Name) : DerivedQuery<ProxylessResource>
{
    /// <summary>The key of the certificate provider in the client's bootstrap.</summary>
    private const string CertificateProvider = "consul";

    /// <summary>The Go and Java clients reject a cluster whose transport socket has another name.</summary>
    private const string TransportSocketName = "envoy.transport_sockets.tls";

    public override ProxylessResource? Compute(IMeshSnapshot snapshot)
    {
        if (Type == ResourceType.Listener) return Encode(CreateListener());
        if (Type == ResourceType.Route)
        {
            if (Destination.Load(snapshot, Name) is not { } routed) return null;
            var routes = new ClientRoutes(Name, ProxylessRoutes.Create(snapshot, Name, routed.Chain));
            return new ProxylessResource(routes.Resource) { Routes = routes };
        }

        (string listener, string targetId, _) = ClusterName.Parse(Name);
        if (Destination.Load(snapshot, listener) is not { } destination) return null;
        DiscoveryGraphNode? node = destination.FindResolver(targetId);
        return Type == ResourceType.Cluster
            ? CreateCluster(snapshot, destination, node) : ProxylessEndpoints.Create(snapshot, Name, destination, node);
    }

    /// <summary>Returns the service's name in the request, or null if it is malformed.</summary>
    public ListenerName? ParseListener(MeshAgent agent) => ListenerName.Parse(
        Type == ResourceType.Listener || Type == ResourceType.Route ? Name : ClusterName.Parse(Name).Listener, agent);

    /// <summary>Returns a resource that makes calls fail immediately, without reading anything.</summary>
    public XdsResource CreateDenied() => Type == ResourceType.Route
        ? new ClientRoutes(Name, ProxylessRoutes.CreateUnreachable(Name)).Resource
        : XdsResource.Create(Type, Type == ResourceType.Listener ? CreateListener()
            : Type == ResourceType.Cluster ? CreateEdsCluster(connectTimeoutNs: 0) : new JsonObject { ["cluster_name"] = Name });

    private static JsonObject CreateConfigSource() => new() { ["ads"] = new JsonObject(), ["resource_api_version"] = "V3" };

    /// <summary>Clients ignore <c>match_typed_subject_alt_names</c>, and would then accept any identity.</summary>
    private static JsonObject CreateTransportSocket(IEnumerable<string> identities) => TlsContexts.Upstream(
        new JsonObject
        {
            ["tls_certificate_provider_instance"] = new JsonObject { ["instance_name"] = CertificateProvider },
            ["validation_context"] = new JsonObject
            {
                ["ca_certificate_provider_instance"] = new JsonObject { ["instance_name"] = CertificateProvider },
                ["match_subject_alt_names"] = identities.Distinct().DefaultIfEmpty(TlsContexts.NoIdentity)
                    .Select(static id => new JsonObject { ["exact"] = id }).ToJsonArray(),
            },
        },
        sni: "");

    /// <summary>Clients fail every call unless the minimum, which has a default, is at most the maximum, and both are in range.</summary>
    private static JsonObject CreateRingConfig(RingHashConfig ring)
    {
        (ulong minimum, ulong maximum) = RingSizes.Create(ring);
        return new JsonObject { ["minimum_ring_size"] = minimum, ["maximum_ring_size"] = maximum };
    }

    private ProxylessResource Encode(JsonObject json, bool isPlaceholder = false) => new(XdsResource.Create(Type, json), isPlaceholder);

    private JsonObject CreateListener() => new()
    {
        ["name"] = Name,
        ["api_listener"] = new JsonObject
        {
            ["api_listener"] = ProtoJson.Any(ListenerJson.ConnectionManager, new JsonObject
            {
                ["rds"] = new JsonObject { ["route_config_name"] = Name, ["config_source"] = CreateConfigSource() },
                ["http_filters"] = new JsonArray(Listeners.Filter("http.router", "Router")),
            }),
        },
    };

    private JsonObject CreateEdsCluster(long connectTimeoutNs)
    {
        JsonObject cluster = Clusters.Create(Name, "EDS", connectTimeoutNs);
        cluster["eds_cluster_config"] = new JsonObject { ["eds_config"] = CreateConfigSource() };
        return cluster;
    }

    /// <param name="node">Null if the destination has no such target.</param>
    private ProxylessResource? CreateCluster(IMeshSnapshot snapshot, Destination destination, DiscoveryGraphNode? node)
    {
        JsonObject cluster = CreateEdsCluster(node?.Resolver?.ConnectTimeoutNs ?? 0);
        if (Destination.UsesRingHash(node))
        {
            cluster["lb_policy"] = "RING_HASH";
            cluster["ring_hash_lb_config"] = node!.LoadBalancer!.RingHashConfig is { } ring ? CreateRingConfig(ring) : null;
        }

        if (destination.Name is { Connect: true })
        {
            if ((node is null ? "" : snapshot.Get(new RootsQuery())?.TrustDomain) is not { } trustDomain) return null;
            cluster["transport_socket"] = CreateTransportSocket(destination.GetTargets(node).Select(
                target => new SpiffeService(trustDomain, target.Namespace, target.Datacenter, target.Service).ToString()));
            cluster["transport_socket"]!["name"] = TransportSocketName;
        }

        return Encode(cluster, isPlaceholder: node is null);
    }
}

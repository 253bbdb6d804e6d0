using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds the clusters of a discovery chain, for sidecars, ingress gateways and API gateways.</summary>
/// <param name="chain">From <see cref="PeerService.LoadChain"/>.</param>
/// <param name="config">The upstream's limits, passive health check and custom cluster.</param>
internal sealed class ChainClusters(
    ProxyLayoutBuilder layout, ProxyContext proxy, IssuedCert leaf, CompiledDiscoveryChain chain, UpstreamConfig config)
{
    public const string ClusterJsonKey = "envoy_cluster_json";

    /// <summary>Builds the cluster of a resolver node, without its transport socket.</summary>
    public static JsonObject Create(
        ProxyContext proxy, string name, CompiledDiscoveryChain chain, DiscoveryGraphNode node, UpstreamConfig config)
    {
        JsonObject cluster = Clusters.Upstream(proxy, name, chain.Protocol, node.Resolver!.ConnectTimeoutNs, config.PassiveHealthCheck);
        cluster["circuit_breakers"] = Clusters.CircuitBreakers(config.Limits);
        Clusters.SetLoadBalancer(cluster, node.LoadBalancer);
        return cluster;
    }

    /// <summary>Adds a cluster and its assignment for each resolver of the chain.</summary>
    public void AddAll()
    {
        JsonObject? custom = null;
        if (config.EnvoyClusterJson.Length > 0)
        {
            if (chain.IsDefault()) custom = EscapeHatch.Cluster(ClusterJsonKey, config.EnvoyClusterJson);
            else proxy.Warn($"ignoring {ClusterJsonKey} of upstream {chain.ServiceName}, because config entries define its routing");
        }

        foreach ((_, DiscoveryGraphNode node) in chain.Nodes)
        {
            if (node.Resolver is not { } resolver) continue;
            ValueList<DiscoveryTarget> targets = new(chain.GetTargets(resolver));
            string name = chain.GetClusterName(targets[0]);
            foreach (DiscoveryTarget target in targets.Where(Chains.IsUntrusted))
                proxy.Warn($"upstream {chain.ServiceName} has no endpoints in the peer {target.Peer}, which has no valid trust bundle");

            if (targets.All(static target => target.Peer.Length == 0))
                AddLocal(custom ?? Create(proxy, name, chain, node, config), targets);
            else if (targets.All(Chains.IsUntrusted)) AddLocal(Create(proxy, name, chain, node, config), new([]));
            else if (targets.Count > 1) AddAggregate(name, node, targets);
            else AddPeer(PeerClusters.Create(proxy, name, chain.Protocol, resolver.ConnectTimeoutNs, config), targets[0]);
        }
    }

    /// <summary>Adds a cluster with one priority per target.</summary>
    private void AddLocal(JsonObject cluster, ValueList<DiscoveryTarget> targets)
    {
        IEnumerable<string> identities = targets.Select(
            target => new SpiffeService(proxy.Roots.TrustDomain, target.Namespace, target.Datacenter, target.Service).ToString());

        // Targets behind a mesh gateway can share its address, which a cluster lists only once, so they are used one at a time.
        ValueList<DiscoveryTarget> used = targets.Count > 1 && targets.Any(ChainEndpoints.UsesMeshGateway)
            ? new([proxy.Snapshot.Get(new ActiveTargetQuery(targets)) ?? targets[0]]) : targets;

        cluster["transport_socket"] = TlsContexts.MeshUpstream(proxy, leaf, used is [var first, ..] ? first.Sni : "", identities);
        // A terminating gateway selects the service by SNI, so each failover target needs its own transport socket.
        if (used.Count > 1)
        {
            cluster["transport_socket_matches"] = used.Skip(1).Select(target => new JsonObject
            {
                ["name"] = ChainEndpoints.GetLabel(target),
                ["match"] = LbEndpoint.CreateSocketMatch(ChainEndpoints.GetLabel(target)),
                ["transport_socket"] = TlsContexts.MeshUpstream(proxy, leaf, target.Sni, identities),
            }).ToJsonArray();
        }

        layout.AddCluster(cluster, name => new ChainAssignmentQuery(name, used));
    }

    private void AddPeer(JsonObject cluster, DiscoveryTarget target) => PeerClusters.Add(
        layout, proxy, leaf, PeerService.Load(proxy.Snapshot, target.Service, target.Peer, out _)!, target.MeshGateway.Mode, cluster);

    /// <summary>Adds a cluster per target, because peers' targets can share addresses or have host names, and one over them all.</summary>
    private void AddAggregate(string name, DiscoveryGraphNode node, ValueList<DiscoveryTarget> targets)
    {
        List<string> members = [];
        foreach ((int position, DiscoveryTarget target) in targets.Index().Where(static entry => !entry.Item.IsUntrusted()))
        {
            members.Add($"failover-target~{position}~{name}");
            JsonObject member = Create(proxy, members[^1], chain, node, config);
            if (target.Peer.Length > 0) AddPeer(member, target);
            else AddLocal(member, new([target]));
        }

        JsonObject settings = ProtoJson.Any(
            "envoy.extensions.clusters.aggregate.v3.ClusterConfig", new JsonObject { ["clusters"] = members.ToJsonArray() });
        JsonObject cluster = Clusters.Create(name, type: "", node.Resolver!.ConnectTimeoutNs);
        cluster.Remove("type");
        cluster["cluster_type"] = new JsonObject { ["name"] = "envoy.clusters.aggregate", ["typed_config"] = settings };
        cluster["lb_policy"] = "CLUSTER_PROVIDED";
        cluster["alt_stat_name"] = name;
        layout.AddCluster(cluster);
    }
}

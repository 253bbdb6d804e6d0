using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds the clusters of a discovery chain, for sidecars and ingress gateways.</summary>
internal static class ChainClusters
{
    public const string ClusterJsonKey = "envoy_cluster_json";

    /// <summary>Adds a cluster and its assignment for each resolver of the chain.</summary>
    /// <param name="config">The upstream's limits, passive health check and custom cluster.</param>
    public static void Add(
        ProxyLayoutBuilder layout, ProxyContext proxy, IssuedCert leaf, CompiledDiscoveryChain chain, UpstreamConfig config)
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
            ValueList<DiscoveryTarget> targets = FindTargets(proxy, chain, resolver);
            IEnumerable<string> identities = targets.Select(
                target => new SpiffeService(proxy.Roots.TrustDomain, target.Namespace, target.Datacenter, target.Service).ToString());

            // Targets behind a mesh gateway can share its address, which a cluster lists only once, so they are used one at a time.
            ValueList<DiscoveryTarget> used = targets.Count > 1 && targets.Any(ChainEndpoints.UsesMeshGateway)
                ? new([proxy.Snapshot.Get(new ActiveTargetQuery(targets)) ?? targets[0]]) : targets;

            JsonObject cluster = custom ?? Create(proxy, chain, node, config);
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
    }

    private static ValueList<DiscoveryTarget> FindTargets(ProxyContext proxy, CompiledDiscoveryChain chain, DiscoveryResolver resolver)
    {
        foreach (DiscoveryTarget target in chain.GetTargets(resolver).Where(static target => target.Peer.Length > 0))
            proxy.Warn($"upstream {chain.ServiceName} has no endpoints in the peer {target.Peer}; cluster peering is not supported");
        return new(chain.GetTargets(resolver).Where(static target => target.Peer.Length == 0));
    }

    private static JsonObject Create(ProxyContext proxy, CompiledDiscoveryChain chain, DiscoveryGraphNode node, UpstreamConfig config)
    {
        string name = chain.GetClusterName(chain.GetTarget(node));
        JsonObject cluster = Clusters.Upstream(proxy, name, chain.Protocol, node.Resolver!.ConnectTimeoutNs, config.PassiveHealthCheck);
        cluster["circuit_breakers"] = Clusters.CircuitBreakers(config.Limits);
        Clusters.SetLoadBalancer(cluster, node.LoadBalancer);
        return cluster;
    }
}

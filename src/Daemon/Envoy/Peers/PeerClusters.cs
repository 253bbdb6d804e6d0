using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>Builds the clusters with which sidecars, ingress gateways and API gateways connect to the services of cluster peers.</summary>
internal static class PeerClusters
{
    private const int AllPercent = 100;

    /// <summary>Builds the cluster of a peer's service, without its transport socket.</summary>
    /// <param name="connectTimeoutNs">Zero for the default.</param>
    public static JsonObject Create(ProxyContext proxy, string name, string protocol, long connectTimeoutNs, UpstreamConfig config)
    {
        JsonObject cluster = Clusters.Upstream(proxy, name, protocol, connectTimeoutNs, config.PassiveHealthCheck);
        cluster.Remove("alt_stat_name");
        cluster["circuit_breakers"] = Clusters.CircuitBreakers(config.Limits);

        // The health of a peer's gateways says nothing about the instances behind them, so Envoy may have to eject all of them.
        cluster["outlier_detection"]!["max_ejection_percent"] ??= AllPercent;
        return cluster;
    }

    /// <summary>Adds a cluster with the transport socket and the endpoints that lead to a peer's service.</summary>
    /// <param name="gatewayMode"><c>local</c> connects through the local mesh gateways; any other mode directly to the peer's.</param>
    public static void Add(
        ProxyLayoutBuilder layout, ProxyContext proxy, IssuedCert leaf, PeerService service, string gatewayMode, JsonObject cluster)
    {
        var target = new PeerGatewaysTarget(service.Instances, ViaLocalGateways: gatewayMode == "local");
        cluster["transport_socket"] = TlsContexts.PeerUpstream(proxy, leaf, service);
        if (cluster["eds_cluster_config"] is not null) cluster = GatewayClusters.ResolveHostname(proxy, cluster, target);
        layout.AddCluster(cluster, name => new GatewayAssignmentQuery(name, target));
    }
}

using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>Builds the clusters of mesh and terminating gateways, which are named after the SNI that selects them.</summary>
internal static class GatewayClusters
{
    /// <summary>The oldest minor version of Envoy that is known to accept the DNS cluster extension.</summary>
    private const int DnsExtensionMinor = 36;

    /// <summary>Returns the cluster of a local service, followed by the clusters of its subsets.</summary>
    /// <param name="connect">Selects the service's proxies instead of its instances.</param>
    public static IEnumerable<(string Name, string Subset, ServiceTarget Target)> ForService(
        ProxyContext proxy, string service, ServiceResolverConfigEntry resolver, bool connect)
    {
        string name = $"{service}.default.{proxy.Datacenter}.internal.{proxy.Roots.TrustDomain}";
        SortedMap<ServiceResolverSubset> subsets = resolver.Subsets ?? SortedMap<ServiceResolverSubset>.Empty;
        if (!subsets.TryGetValue(resolver.DefaultSubset, out ServiceResolverSubset unnamed)) unnamed = ServiceResolverSubset.None;
        yield return (name, "", Select(unnamed));
        foreach ((string subsetName, ServiceResolverSubset subset) in subsets)
            yield return ($"{subsetName}.{name}", subsetName, Select(subset));

        ServiceTarget Select(ServiceResolverSubset subset) =>
            new(new(service, proxy.Datacenter, connect, subset.Filter), subset.OnlyPassing);
    }

    /// <summary>Adds a cluster. EDS cannot carry host names, so Envoy resolves one host name itself if the target has any.</summary>
    /// <param name="connectTimeoutNs">Zero for the gateway's setting.</param>
    /// <param name="customize">Changes the cluster before it is encoded.</param>
    public static void Add(
        ProxyLayoutBuilder layout, ProxyContext proxy, string name, GatewayTarget target, long connectTimeoutNs = 0,
        Action<JsonObject>? customize = null)
    {
        if (connectTimeoutNs <= 0) connectTimeoutNs = ReadConnectTimeout(proxy);
        LbEndpoint? hostname = FindHostname(proxy, name, target);
        JsonObject cluster = hostname is { } endpoint
            ? CreateDns(proxy, name, connectTimeoutNs, endpoint.ToJson()) : Clusters.Eds(proxy, name, connectTimeoutNs);
        customize?.Invoke(cluster);
        layout.AddCluster(cluster, hostname is null ? new GatewayAssignmentQuery(name, target) : null);
    }

    /// <summary>Returns an EDS cluster, or a DNS cluster with the same settings if the target has a host name.</summary>
    public static JsonObject ResolveHostname(ProxyContext proxy, JsonObject cluster, GatewayTarget target)
    {
        string name = (string)cluster["name"]!;
        if (FindHostname(proxy, name, target) is not { } endpoint) return cluster;
        JsonObject dns = CreateDns(proxy, name, connectTimeoutNs: 0, endpoint.ToJson());
        foreach ((string field, JsonNode? value) in cluster)
        {
            if (field is not ("type" or "eds_cluster_config" or "load_assignment")) dns[field] = value?.DeepClone();
        }

        return dns;
    }

    /// <summary>Builds the cluster for one address of a destination.</summary>
    public static JsonObject ForDestination(ProxyContext proxy, DestinationAddress address)
    {
        JsonObject endpoint = Assignments.Endpoint(Addresses.Socket(address.Host, address.Port));
        if (!address.IsIp) return CreateDns(proxy, address.Sni, ReadConnectTimeout(proxy), endpoint);
        JsonObject cluster = Clusters.Create(address.Sni, "STATIC", ReadConnectTimeout(proxy));
        cluster["outlier_detection"] = Clusters.OutlierDetection(check: null);
        cluster["load_assignment"] = Assignments.Inline(address.Sni, endpoint);
        return cluster;
    }

    private static LbEndpoint? FindHostname(ProxyContext proxy, string cluster, GatewayTarget target)
    {
        TargetSummary? summary = proxy.Snapshot.Get(target);
        if (summary is { HasOtherAddresses: true })
            proxy.Warn($"cluster {cluster} uses only {summary.Hostname?.Address}; a host name cannot be combined with other addresses");
        return summary?.Hostname;
    }

    private static long ReadConnectTimeout(ProxyContext proxy) => proxy.Config.Milliseconds("connect_timeout_ms") ?? 0;

    private static JsonObject CreateDns(ProxyContext proxy, string name, long connectTimeoutNs, JsonObject endpoint)
    {
        bool isStrict = proxy.Config.Text("envoy_dns_discovery_type").Equals("strict_dns", StringComparison.OrdinalIgnoreCase);
        JsonObject cluster = Clusters.Create(name, isStrict ? "STRICT_DNS" : "LOGICAL_DNS", connectTimeoutNs);
        JsonObject dns = cluster;
        if (!isStrict && proxy.Version.Minor >= DnsExtensionMinor)
        {
            // The extension replaces the cluster's own DNS fields, which are deprecated.
            dns = ProtoJson.Any("envoy.extensions.clusters.dns.v3.DnsCluster", new() { ["all_addresses_in_single_endpoint"] = true });
            cluster.Remove("type");
            cluster["cluster_type"] = new JsonObject { ["name"] = "envoy.cluster.dns", ["typed_config"] = dns };
        }

        dns["dns_refresh_rate"] = "10s";
        dns["dns_lookup_family"] = "V4_ONLY";
        cluster["outlier_detection"] = Clusters.OutlierDetection(check: null);
        cluster["load_assignment"] = Assignments.Inline(name, endpoint);
        return cluster;
    }
}

using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds clusters and their parts.</summary>
internal static class Clusters
{
    private const long DefaultConnectTimeoutNs = 5 * GoDuration.Second;
    private const string HttpOptions = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions";

    /// <param name="type">The discovery type, such as <c>STATIC</c>.</param>
    /// <param name="connectTimeoutNs">Zero for the default.</param>
    public static JsonObject Create(string name, string type, long connectTimeoutNs) => new()
    {
        ["name"] = name,
        ["type"] = type,
        ["connect_timeout"] = ProtoJson.Duration(connectTimeoutNs > 0 ? connectTimeoutNs : DefaultConnectTimeoutNs),
    };

    /// <summary>Builds a cluster whose endpoints arrive on the ADS stream.</summary>
    /// <param name="connectTimeoutNs">Zero for the default.</param>
    public static JsonObject Eds(ProxyContext proxy, string name, long connectTimeoutNs, PassiveHealthCheck? check = null)
    {
        JsonObject cluster = Create(name, "EDS", connectTimeoutNs);
        cluster["eds_cluster_config"] = new JsonObject { ["eds_config"] = proxy.CreateConfigSource() };
        cluster["outlier_detection"] = OutlierDetection(check);
        return cluster;
    }

    /// <summary>Builds the EDS cluster of an upstream, without its transport socket.</summary>
    /// <param name="connectTimeoutNs">Zero for the default.</param>
    public static JsonObject Upstream(
        ProxyContext proxy, string name, string protocol, long connectTimeoutNs = 0, PassiveHealthCheck? check = null)
    {
        JsonObject cluster = Eds(proxy, name, connectTimeoutNs, check);
        cluster["alt_stat_name"] = name;

        // A threshold of zero stops Envoy from using unhealthy endpoints when few are healthy.
        cluster["common_lb_config"] = new JsonObject { ["healthy_panic_threshold"] = new JsonObject() };
        SetProtocol(cluster, protocol);
        return cluster;
    }

    /// <summary>Omits <c>always_eject_one_host</c>, which would also eject a service's only instance or gateway.</summary>
    public static JsonObject OutlierDetection(PassiveHealthCheck? check) => new()
    {
        ["consecutive_5xx"] = check is { MaxFailures: > 0 } ? check.MaxFailures : null,
        ["interval"] = check is { IntervalNs: > 0 } ? ProtoJson.Duration(check.IntervalNs) : null,
        ["enforcing_consecutive_5xx"] = check?.EnforcingConsecutive5xx,
        ["max_ejection_percent"] = check?.MaxEjectionPercent,
        ["base_ejection_time"] = check?.BaseEjectionTimeNs is > 0 and long time ? ProtoJson.Duration(time) : null,
    };

    public static JsonObject CircuitBreakers(UpstreamLimits? limits) => limits is null ? [] : new JsonObject
    {
        ["thresholds"] = new JsonArray(new JsonObject
        {
            ["max_connections"] = limits.MaxConnections,
            ["max_pending_requests"] = limits.MaxPendingRequests,
            ["max_requests"] = limits.MaxConcurrentRequests,
        }),
    };

    /// <summary>Makes the cluster use HTTP/2 if the protocol requires it.</summary>
    public static void SetProtocol(JsonObject cluster, string protocol)
    {
        if (!AppProtocols.IsHttp2(protocol)) return;
        var options = new JsonObject { ["explicit_http_config"] = new JsonObject { ["http2_protocol_options"] = new JsonObject() } };
        cluster["typed_extension_protocol_options"] = new JsonObject { [HttpOptions] = ProtoJson.Any(HttpOptions, options) };
    }

    /// <summary>Applies a resolver's load balancing policy. Unset parameters keep Envoy's defaults.</summary>
    public static void SetLoadBalancer(JsonObject cluster, LoadBalancer? balancer)
    {
        if (balancer is not { Policy.Length: > 0 }) return;
        cluster["lb_policy"] = balancer.Policy.ToUpperInvariant();
        if (balancer is { Policy: "least_request", LeastRequestConfig.ChoiceCount: > 1 and var choices })
            cluster["least_request_lb_config"] = new JsonObject { ["choice_count"] = choices };
        if (balancer is { Policy: "ring_hash", RingHashConfig: { } ring })
            cluster["ring_hash_lb_config"] = CreateRingSizes(ring);
    }

    /// <summary>Omits a size that is not configured, unless Envoy would reject its default.</summary>
    private static JsonObject CreateRingSizes(RingHashConfig ring)
    {
        (ulong minimum, ulong maximum) = RingSizes.Create(ring);
        return new JsonObject
        {
            ["minimum_ring_size"] = ring.MinimumRingSize > 0 || minimum < RingSizes.DefaultMinimum ? minimum : null,
            ["maximum_ring_size"] = ring.MaximumRingSize > 0 ? maximum : null,
        };
    }
}

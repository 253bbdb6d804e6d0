using System.Collections.Frozen;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>
/// Applies <c>http_config.block_endpoints</c>. A configuration cannot name the routes that were added after it was written, so such a route
/// is also blocked if the route of Consul 1.10 to the same data is.
/// </summary>
internal static class BlockedEndpoints
{
    private const string Keys = "/v1/kv/";

    /// <summary>
    /// Maps the pattern of every route that Consul 1.10 lacks to the older patterns that read or change the same data. A test fails if such
    /// a route is missing.
    /// </summary>
    internal static readonly FrozenDictionary<string, string[]> OlderRoutes = new Dictionary<string, string[]>
    {
        ["/v1/stream/kv/"] = [Keys],
        ["/v1/kv-history/"] = [Keys],
        ["/v1/kv-rollback/"] = [Keys],
        ["/v1/internal/ui/keys"] = [Keys],
        ["/v1/stream/health/service/"] = ["/v1/health/service/"],
        ["/v1/internal/ui/outages"] = ["/v1/internal/ui/services", "/v1/internal/ui/nodes"],
        ["/v1/internal/ui/catalog-overview"] = ["/v1/internal/ui/services", "/v1/internal/ui/nodes"],
        ["/v1/internal/ui/history"] = ["/v1/agent/metrics"],
        ["/v1/agent/metrics/stream"] = ["/v1/agent/metrics"],
        ["/v1/agent/top"] = ["/v1/agent/monitor"],
        ["/v1/operator/servers"] = ["/v1/operator/raft/configuration"],
        ["/v1/operator/raft/recover"] = ["/v1/operator/raft/peer"],

        // These routes return only constants, counts, or data that Consul 1.10 does not have.
        ["/api/"] = [],
        ["/v1/acl/templated-policies"] = [],
        ["/v1/acl/templated-policy/name/"] = [],
        ["/v1/acl/templated-policy/preview/"] = [],
        ["/v1/agent/version"] = [],
        ["/v1/exported-services"] = [],
        ["/v1/internal/dns/access"] = [],
        ["/v1/internal/service-virtual-ip"] = [],
        ["/v1/operator/kv-history"] = [],
        ["/v1/operator/kv-history/"] = [],
        ["/v1/operator/kv-replication"] = [],
        ["/v1/operator/raft/state-level"] = [],
        ["/v1/operator/raft/transfer-leader"] = [],
        ["/v1/operator/usage"] = [],
        ["/v1/peering"] = [],
        ["/v1/peering/"] = [],
        ["/v1/peerings"] = [],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns whether a configured path prefix blocks a request.</summary>
    public static bool Blocks(string prefix, HttpExchange exchange, Route route)
    {
        if (exchange.PathStartsWith(prefix)) return true;
        if (!OlderRoutes.TryGetValue(route.Pattern, out string[]? older)) return false;
        foreach (string pattern in older)
        {
            // The web UI's key listing takes its key prefix from a parameter.
            string name = route.IsPrefix ? exchange.Argument : pattern == Keys ? exchange.Query.Get("prefix") ?? "" : "";
            if ((pattern + name).StartsWith(prefix, StringComparison.Ordinal)) return true;
        }

        return false;
    }
}

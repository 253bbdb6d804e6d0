using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Http;

/// <summary>Request, success and error counters for one catalog route. Thread safe; does not allocate.</summary>
internal sealed class CatalogCounters
{
    private readonly string _method;
    private readonly IMetricSeries _asked;
    private readonly IMetricSeries _answered;
    private readonly IMetricSeries _failed;

    private CatalogCounters(IMetrics metrics, string node, string name, string method)
    {
        var label = new MetricLabel("node", node);
        _method = method;
        _asked = metrics.Series(MetricKind.Counter, $"client.api.{name}", label);
        _answered = metrics.Series(MetricKind.Counter, $"client.api.success.{name}", label);
        _failed = metrics.Series(MetricKind.Counter, $"client.rpc.error.{name}", label);
    }

    /// <summary>Returns the counters for a route, or null if it has none.</summary>
    /// <param name="node">The name of this node.</param>
    public static CatalogCounters? Of(string pattern, IMetrics metrics, string node) => pattern switch
    {
        "/v1/catalog/register" => new(metrics, node, "catalog_register", "PUT"),
        "/v1/catalog/deregister" => new(metrics, node, "catalog_deregister", "PUT"),
        "/v1/catalog/datacenters" => new(metrics, node, "catalog_datacenters", "GET"),
        "/v1/catalog/nodes" => new(metrics, node, "catalog_nodes", "GET"),
        "/v1/catalog/services" => new(metrics, node, "catalog_services", "GET"),
        "/v1/catalog/service/" or "/v1/catalog/connect/" => new(metrics, node, "catalog_service_nodes", "GET"),
        "/v1/catalog/node/" => new(metrics, node, "catalog_node_services", "GET"),
        "/v1/catalog/node-services/" => new(metrics, node, "catalog_node_service_list", "GET"),
        _ => null,
    };

    public void Record(string method, bool isFailed)
    {
        if (method != _method) return;
        _asked.Record(1);
        (isFailed ? _failed : _answered).Record(1);
    }
}

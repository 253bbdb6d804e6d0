using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Http;

/// <summary>Request, success and error counters for one catalog route. Thread safe; does not allocate.</summary>
/// <param name="node">The label with the name of this node.</param>
internal sealed class CatalogCounters(IMetrics metrics, string name, MetricLabel node)
{
    private readonly IMetricSeries _requests = metrics.Series(MetricKind.Counter, $"client.api.{name}", node);
    private readonly IMetricSeries _successes = metrics.Series(MetricKind.Counter, $"client.api.success.{name}", node);
    private readonly IMetricSeries _errors = metrics.Series(MetricKind.Counter, $"client.rpc.error.{name}", node);

    public void Record(bool isFailed)
    {
        _requests.Record(1);
        (isFailed ? _errors : _successes).Record(1);
    }
}

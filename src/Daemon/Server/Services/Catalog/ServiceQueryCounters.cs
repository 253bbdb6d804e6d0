using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Counts service queries. Service names and tags are not used as labels, because clients can send arbitrary values. Thread safe and
/// allocation free.
/// </summary>
/// <param name="area">The metric name prefix: <c>catalog</c> or <c>health</c>.</param>
internal sealed class ServiceQueryCounters(IMetrics metrics, string area)
{
    private readonly Kind _service = new(metrics, area + ".service");
    private readonly Kind _connect = new(metrics, area + ".connect");

    public void Record(ServiceSpecificRequest request)
    {
        // A query by address has no service name.
        if (request.ServiceName.Length == 0) return;
        Kind kind = request.Connect ? _connect : _service;
        kind.Query.Record(1);
        if (request.ServiceTag.Length > 0) kind.QueryTag.Record(1);
        if (request.ServiceTags is { Count: > 0 }) kind.QueryTags.Record(1);
    }

    /// <param name="count">The number of instances found.</param>
    public void Found(ServiceSpecificRequest request, int count)
    {
        if (count == 0 && request.ServiceName.Length > 0) (request.Connect ? _connect : _service).NotFound.Record(1);
    }

    private sealed class Kind(IMetrics metrics, string name)
    {
        public IMetricSeries Query { get; } = metrics.Series(MetricKind.Counter, name + ".query");

        public IMetricSeries QueryTag { get; } = metrics.Series(MetricKind.Counter, name + ".query-tag");

        public IMetricSeries QueryTags { get; } = metrics.Series(MetricKind.Counter, name + ".query-tags");

        public IMetricSeries NotFound { get; } = metrics.Series(MetricKind.Counter, name + ".not-found");
    }
}

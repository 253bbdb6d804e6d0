using System.Diagnostics;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>
/// Records the request latency of one route by HTTP method, under both the labeled metric name and the pre-1.9 name, which embeds the
/// method and path. Thread safe; recording does not allocate.
/// </summary>
/// <param name="node">The local node name.</param>
internal sealed class RouteTimings(IMetrics metrics, Route route, string node)
{
    /// <summary>Other methods are not measured, because a client could create unbounded metric cardinality.</summary>
    private static readonly string[] s_methods = ["GET", "PUT", "POST", "DELETE", "HEAD", "OPTIONS", "PATCH"];

    private readonly CatalogCounters? _catalog =
        route.Traits.Counter is { } name ? new(metrics, name, new MetricLabel("node", node)) : null;
    private readonly Pair?[] _byMethod = new Pair?[s_methods.Length];

    public void Record(string method, long startTimestamp, bool isFailed)
    {
        if (_catalog is not null && route.Allows(method)) _catalog.Record(isFailed);
        int index = Array.IndexOf(s_methods, method);
        if (index < 0) return;
        // The race is benign: concurrent first requests get the same series.
        Pair pair = _byMethod[index] ??= Create(method);
        double milliseconds = Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds;
        pair.Present.Record(milliseconds);
        pair.Old.Record(milliseconds);
    }

    private Pair Create(string method)
    {
        string path = route.Pattern[1..].Replace('/', '_');
        // The segment after a trailing slash is named "_".
        string parts = string.Join('.', route.Pattern[1..].Split('/').Select(static part => part.Length == 0 ? "_" : part));
        return new Pair(
            metrics.Series(MetricKind.Sample, "api.http", new MetricLabel("method", method), new MetricLabel("path", path)),
            metrics.Series(MetricKind.Sample, $"http.{method}.{parts}"));
    }

    private sealed record Pair(IMetricSeries Present, IMetricSeries Old);
}

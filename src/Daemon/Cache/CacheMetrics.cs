using System.Collections.Concurrent;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Cache;

/// <summary>The agent cache's metrics. Thread safe.</summary>
internal sealed class CacheMetrics(IMetrics metrics)
{
    private const string Prefix = "consul.cache.";

    private readonly ConcurrentDictionary<string, TypeMetrics> _types = new(StringComparer.Ordinal);
    private readonly IMetricSeries _entries = metrics.Series(MetricKind.Gauge, Prefix + "entries_count");
    private readonly IMetricSeries _expired = metrics.Series(MetricKind.Counter, Prefix + "evict_expired");

    public TypeMetrics Get(string type) => _types.GetOrAdd(type, static (type, metrics) => new TypeMetrics(metrics, type), metrics);

    public void NoteEntries(int count) => _entries.Record(count);

    public void NoteExpired(int count)
    {
        if (count > 0) _expired.Record(count);
    }

    /// <summary>The metrics for one cache type.</summary>
    internal sealed class TypeMetrics(IMetrics metrics, string type)
    {
        private readonly IMetricSeries _hit = metrics.Series(MetricKind.Counter, $"{Prefix}{type}.hit");
        private readonly IMetricSeries _missNew = metrics.Series(MetricKind.Counter, $"{Prefix}{type}.miss_new");
        private readonly IMetricSeries _missBlock = metrics.Series(MetricKind.Counter, $"{Prefix}{type}.miss_block");

        public void NoteHit() => _hit.Record(1);

        public void NoteMiss(bool blocks) => (blocks ? _missBlock : _missNew).Record(1);

        public void NoteFetched(bool notModified) => Note("fetch_success", new MetricLabel("result_not_modified", Text(notModified)));

        public void NoteFailed(bool fatal) => Note("fetch_error", new MetricLabel("fatal", Text(fatal)));

        private static string Text(bool value) => value ? "true" : "false";

        private void Note(string name, MetricLabel label)
        {
            metrics.Series(MetricKind.Counter, Prefix + name, label).Record(1);
            metrics.Series(MetricKind.Counter, $"{Prefix}{type}.{name}", label).Record(1);
        }
    }
}

using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry;

/// <summary>Reports the sinks' dropped lines as a metric, and logs one line for each sink that recovers. Not thread safe.</summary>
internal sealed class DropReports
{
    private readonly Entry[] _entries;
    private readonly ILogger _logger;

    public DropReports(IMetrics metrics, IReadOnlyList<ITelemetrySink> sinks, ILogger logger)
    {
        _logger = logger;
        _entries = [.. sinks.Select(sink => new Entry(
            sink, metrics.Series(MetricKind.Counter, "telemetry.dropped", new MetricLabel("sink", sink.Name))))];
        // Emit zero up front, so that alerts have a series to evaluate.
        foreach (Entry entry in _entries) entry.Counter.Record(0);
    }

    /// <summary>
    /// Reports new drops; called periodically. A sink has recovered if it accepts lines and has dropped none since the last call.
    /// </summary>
    public void Report()
    {
        foreach (Entry entry in _entries)
        {
            long dropped = entry.Sink.Dropped;
            if (dropped > entry.Counted)
            {
                entry.Counter.Record(dropped - entry.Counted);
                entry.Counted = dropped;
            }
            else if (dropped > entry.ReportedAt && entry.Sink.IsFlowing)
            {
                TelemetryLog.SinkRecovered(_logger, entry.Sink.Name, dropped - entry.ReportedAt);
                entry.ReportedAt = dropped;
            }
        }
    }

    private sealed class Entry(ITelemetrySink sink, IMetricSeries counter)
    {
        public ITelemetrySink Sink => sink;

        public IMetricSeries Counter => counter;

        public long Counted { get; set; }

        public long ReportedAt { get; set; }
    }
}

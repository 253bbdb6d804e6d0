using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// One metric with one set of labels. Hot paths cache the series that they write to; recording takes a short lock and does not allocate.
/// Recent intervals are stored in a ring buffer whose slots are reused on write, so no timer is needed.
/// </summary>
internal sealed class MetricSeries : IMetricSeries
{
    /// <summary>The length of an aggregation interval.</summary>
    public static readonly TimeSpan IntervalLength = TimeSpan.FromSeconds(10);

    /// <summary>One minute of complete intervals, plus the current interval.</summary>
    internal const int RetainedIntervals = 7;

    private readonly Lock _gate = new();
    private readonly Aggregate[] _ring = new Aggregate[RetainedIntervals];
    private readonly MetricsRegistry _registry;
    private readonly QuantileWindow? _quantiles;
    private double _total;
    private long _totalCount;
    private double _gauge;
    private long _lastUpdateTicks;

    internal MetricSeries(MetricsRegistry registry, MetricKind kind, string name, MetricLabel[] labels, bool quantiles)
    {
        _registry = registry;
        Kind = kind;
        Name = name;
        Labels = labels;
        SortedLabels = [.. labels.OrderBy(static label => label.Name, StringComparer.Ordinal)];
        if (quantiles && kind == MetricKind.Sample) _quantiles = new QuantileWindow();
    }

    public MetricKind Kind { get; }

    /// <summary>The full name: the prefix, the host name for gauges if enabled, and the metric name.</summary>
    public string Name { get; }

    public MetricLabel[] Labels { get; }

    public MetricLabel[] SortedLabels { get; }

    /// <summary>False while a filter drops this series.</summary>
    public bool Enabled { get; internal set; } = true;

    /// <summary>Whether the server survey reads this series, which then has values even while a filter drops it.</summary>
    public bool IsLoadFigure { get; init; }

    /// <summary>The last recorded value.</summary>
    public double Last => Volatile.Read(ref _gauge);

    /// <summary>The Prometheus help text, or empty if there is none.</summary>
    public string Help { get; init; } = "";

    /// <summary>Whether the series is exported before it has a value.</summary>
    public bool IsDeclared { get; internal set; }

    /// <summary>Adds to a counter, records a sample, or sets a gauge.</summary>
    public void Record(double value)
    {
        if (!Enabled && !IsLoadFigure) return;
        long ticks = _registry.Ticks;
        long interval = ticks / IntervalLength.Ticks;
        lock (_gate)
        {
            ref Aggregate slot = ref _ring[interval % RetainedIntervals];
            if (slot.Interval != interval) slot = new Aggregate { Interval = interval };
            slot.Add(value);
            _lastUpdateTicks = ticks;
            _total += value;
            _totalCount++;
            _gauge = value;
            _quantiles?.Add(value, ticks);
        }

        if (Enabled) _registry.Forward(this, value);
    }

    /// <summary>Reads one interval's aggregate. Returns false if the series had no values in that interval.</summary>
    internal bool TryRead(long interval, out Aggregate aggregate)
    {
        lock (_gate) aggregate = _ring[interval % RetainedIntervals];
        return aggregate.Interval == interval;
    }

    /// <summary>Returns the totals since startup and the time of the last update.</summary>
    internal SeriesTotals ReadTotals()
    {
        lock (_gate) return new SeriesTotals(_total, _totalCount, _gauge, _lastUpdateTicks, _quantiles?.Read(_registry.Ticks));
    }
}

/// <param name="Total">The sum of all counter increments or samples.</param>
/// <param name="Quantiles">The 0.5, 0.9 and 0.99 quantiles of recent samples; null unless they are collected.</param>
internal readonly record struct SeriesTotals(double Total, long Count, double Gauge, long LastUpdateTicks, double[]? Quantiles);

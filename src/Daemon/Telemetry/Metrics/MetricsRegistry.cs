using System.Collections.Concurrent;
using System.Globalization;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// The registry of all the process's metrics. Aggregates values over ten-second intervals, which are retained for a minute, and forwards
/// each value to the configured sinks. Thread safe; recording an existing metric does not allocate.
/// </summary>
internal sealed class MetricsRegistry : IMetrics
{
    private static readonly Comparer<MetricSeries> s_order = Comparer<MetricSeries>.Create(static (one, other) =>
        one.Name != other.Name ? string.CompareOrdinal(one.Name, other.Name)
        : string.CompareOrdinal(MetricLabel.Join(one.Labels), MetricLabel.Join(other.Labels)));

    private readonly ConcurrentDictionary<string, MetricSeries> _counters = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, MetricSeries> _samples = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, MetricSeries> _gauges = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, MetricSeries> _labelled = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;
    private readonly string _prefix;
    private readonly string _gaugePrefix;
    private readonly IReadOnlyList<IMetricSink> _sinks;
    private readonly bool _quantiles;
    private readonly long _startTicks;
    private readonly long _startTimestamp;
    private readonly long _firstInterval;
    private readonly Dictionary<string, string> _help = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ConcurrentStack<MetricSeries>> _loadSeries =
        LoadMetrics.All.ToDictionary(static name => name, static _ => new ConcurrentStack<MetricSeries>(), StringComparer.Ordinal);

    private readonly Lock _creating = new();
    private volatile MetricSeries[] _sorted = [];
    private volatile PrefixFilter _filter;

    /// <param name="hostname">Included in gauge names if the configuration asks for it.</param>
    public MetricsRegistry(TelemetryConfig config, string hostname, TimeProvider? time = null, params IReadOnlyList<IMetricSink> sinks)
    {
        _time = time ?? TimeProvider.System;
        _prefix = config.MetricsPrefix.Length == 0 ? "" : config.MetricsPrefix + ".";
        _gaugePrefix = (config.HasSink || config.AlwaysAddsHostname) && !config.DisableHostname ? $"{_prefix}{hostname}." : _prefix;
        _sinks = sinks;
        _quantiles = config.PrometheusRetentionTime > TimeSpan.Zero;
        _filter = new PrefixFilter(config);
        Retention = config.PrometheusRetentionTime;
        _startTicks = _time.GetUtcNow().UtcTicks;
        _startTimestamp = _time.GetTimestamp();
        _firstInterval = CurrentInterval;
    }

    /// <summary>
    /// How long the Prometheus output retains a series about another member after its last update. Zero if Prometheus output is disabled.
    /// </summary>
    public TimeSpan Retention { get; }

    /// <summary>The start time plus the monotonic elapsed time, so that a system clock change neither hides nor repeats values.</summary>
    internal long Ticks => _startTicks + _time.GetElapsedTime(_startTimestamp).Ticks;

    /// <summary>A number that increases whenever an interval is complete.</summary>
    public long CurrentInterval => Ticks / MetricSeries.IntervalLength.Ticks;

    /// <summary>Declares metrics that are exported before they have a value. Must be called before any other use of the registry.</summary>
    public void Declare(IEnumerable<MetricDefinition> definitions)
    {
        if (!_quantiles) return;
        foreach (MetricDefinition metric in definitions)
        {
            _help[metric.Name] = metric.Help;
            Series(metric.Kind, metric.Name).IsDeclared = true;
        }
    }

    public void IncrCounter(string name, double value = 1) => Find(_counters, MetricKind.Counter, name).Record(value);

    public void AddSample(string name, double value) => Find(_samples, MetricKind.Sample, name).Record(value);

    public void SetGauge(string name, double value) => Find(_gauges, MetricKind.Gauge, name).Record(value);

    IMetricSeries IMetrics.Series(MetricKind kind, string name, params MetricLabel[] labels) => Series(kind, name, labels);

    /// <summary>Returns the series for a metric and its labels, creating it if necessary.</summary>
    public MetricSeries Series(MetricKind kind, string name, params MetricLabel[] labels)
    {
        // A series without labels is shared with IncrCounter, AddSample and SetGauge.
        if (labels.Length == 0)
            return Find(kind switch { MetricKind.Counter => _counters, MetricKind.Sample => _samples, _ => _gauges }, kind, name);
        string key = $"{kind} {name}{MetricLabel.Join(labels)}";
        return _labelled.TryGetValue(key, out MetricSeries? series) ? series : Add(_labelled, key, kind, name, labels);
    }

    /// <summary>Applies new filters to all metrics.</summary>
    public void Reload(TelemetryConfig config)
    {
        _filter = new PrefixFilter(config);
        foreach (MetricSeries series in All()) series.Enabled = _filter.Allows(series.Name);
    }

    /// <summary>Returns all series, sorted by name and labels.</summary>
    public IReadOnlyList<MetricSeries> All() => _sorted;

    /// <summary>Returns the last complete interval, or the partial first interval if none is complete yet.</summary>
    public MetricsSnapshot LastInterval() => Snapshot(Math.Max(CurrentInterval - 1, _firstInterval));

    /// <summary>Returns the retained complete intervals, oldest first.</summary>
    public IEnumerable<MetricsSnapshot> CompleteIntervals()
    {
        long current = CurrentInterval;
        for (long interval = Math.Max(current - MetricSeries.RetainedIntervals + 1, _firstInterval); interval < current; interval++)
        {
            yield return Snapshot(interval);
        }
    }

    /// <summary>Returns the series of one of the <see cref="LoadMetrics"/>. Some may have no values.</summary>
    internal IEnumerable<MetricSeries> FindLoadSeries(string name) => _loadSeries[name];

    internal void Forward(MetricSeries series, double value)
    {
        for (int i = 0; i < _sinks.Count; i++) _sinks[i].Record(series, value);
    }

    private MetricsSnapshot Snapshot(long interval)
    {
        MetricSeries[] all = _sorted;
        var values = new List<(MetricSeries, Aggregate)>(all.Length);
        foreach (MetricSeries series in all)
        {
            if (series is { IsLoadFigure: true, Enabled: false }) continue;
            if (series.TryRead(interval, out Aggregate aggregate)) values.Add((series, aggregate));
        }

        // Convert the interval's start to wall-clock time, rounded to a multiple of ten seconds.
        long length = MetricSeries.IntervalLength.Ticks;
        long start = _time.GetUtcNow().UtcTicks - (Ticks - (interval * length));
        return new MetricsSnapshot(new DateTime((start + (length / 2)) / length * length, DateTimeKind.Utc), values);
    }

    private MetricSeries Find(ConcurrentDictionary<string, MetricSeries> group, MetricKind kind, string name) =>
        group.TryGetValue(name, out MetricSeries? series) ? series : Add(group, name, kind, name, []);

    private MetricSeries Add(
        ConcurrentDictionary<string, MetricSeries> group, string key, MetricKind kind, string name, MetricLabel[] labels)
    {
        lock (_creating)
        {
            if (group.TryGetValue(key, out MetricSeries? series)) return series;
            series = Create(kind, name, labels);
            int position = Array.BinarySearch(_sorted, series, s_order);
            if (position < 0) position = ~position;
            _sorted = [.. _sorted.AsSpan(..position), series, .. _sorted.AsSpan(position..)];
            return group[key] = series;
        }
    }

    private MetricSeries Create(MetricKind kind, string name, MetricLabel[] labels)
    {
        string full = string.Create(CultureInfo.InvariantCulture, $"{(kind == MetricKind.Gauge ? _gaugePrefix : _prefix)}{name}");
        var series = new MetricSeries(this, kind, full, labels, _quantiles)
        {
            Enabled = _filter.Allows(full),
            Help = _help.GetValueOrDefault(name, ""),
            IsLoadFigure = _loadSeries.ContainsKey(name),
        };
        if (series.IsLoadFigure) _loadSeries[name].Push(series);
        return series;
    }
}

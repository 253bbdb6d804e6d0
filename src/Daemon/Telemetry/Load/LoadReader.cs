using Consul.Fast.Daemon.Telemetry.Load.Core;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Load;

/// <summary>Derives a server's figures from the intervals that its metrics retain, so that requests have nothing more to record.</summary>
internal sealed class LoadReader
{
    /// <summary>A typical value needs measurements in this many complete intervals. That also hides the work of a start.</summary>
    private const int IntervalsMin = 3;

    private static readonly (string Limit, string Metric, MetricLabel[] Labels)[] s_limits =
    [
        (LimitNames.ReadRate, LoadMetrics.RequestLimitExceeded, [new("limit_type", "global/read"), new("mode", "enforcing")]),
        (LimitNames.WriteRate, LoadMetrics.RequestLimitExceeded, [new("limit_type", "global/write"), new("mode", "enforcing")]),
        (LimitNames.RpcRate, LoadMetrics.RpcRateExceeded, []),
        (LimitNames.Overload, LoadMetrics.OverloadRejected, []),
        (LimitNames.HttpConnections, LoadMetrics.HttpConnectionsRejected, []),
        (LimitNames.RpcConnections, LoadMetrics.RpcConnectionsRejected, []),
        (LimitNames.Watches, LoadMetrics.WatchesRejected, []),
    ];

    private readonly MetricsRegistry _metrics;
    private readonly LoadPeriod _period;
    private readonly long _first;
    private readonly long _current;

    private LoadReader(MetricsRegistry metrics, LoadPeriod period)
    {
        (_metrics, _period) = (metrics, period);
        long ticks = metrics.Ticks, length = MetricSeries.IntervalLength.Ticks;
        _current = ticks / length;
        _first = period == LoadPeriod.Minute ? _current - MetricSeries.RetainedIntervals + 1 : (ticks - (length / 2)) / length;
    }

    /// <param name="followers">The IDs of the other servers, or null unless this server is the leader.</param>
    public static ServerLoad Read(MetricsRegistry metrics, LoadPeriod period, IEnumerable<string>? followers) =>
        new LoadReader(metrics, period).Read(followers);

    /// <summary>Returns what the limits have rejected in the last minute, which are the only figures of a client agent.</summary>
    public static List<LimitRejections> ReadRejections(MetricsRegistry metrics) =>
        new LoadReader(metrics, LoadPeriod.Minute).ReadRejections();

    private ServerLoad Read(IEnumerable<string>? followers) => new()
    {
        CommitMilliseconds = followers is null ? 0 : ReadMean(LoadMetrics.Commit),
        SyncMilliseconds = ReadMean(LoadMetrics.Sync),
        LongestSyncMilliseconds = Math.Round(GetLongest(ReadIntervals(LoadMetrics.Sync)), 3),
        CpuCores = ReadMean(LoadMetrics.CpuUsed),
        CpuBusiestThreadShare = ReadMean(LoadMetrics.CpuBusiestThread),
        CpuLimitCores = ReadLast(LoadMetrics.CpuLimit),
        CpuWaitingThreads = ReadMean(LoadMetrics.CpuWaiting),
        CpuDelayMilliseconds = ReadMean(LoadMetrics.CpuDelay),
        CpuThrottledShare = ReadMean(LoadMetrics.CpuThrottled),
        GcPauseShare = ReadMean(LoadMetrics.GcPaused),
        HeapBytes = (long)ReadLast(LoadMetrics.HeapLive),
        HeapLimitBytes = (long)ReadLast(LoadMetrics.HeapLimit),
        Followers = followers is null ? [] : [.. followers.Select(ReadFollower)],
        Rejections = ReadRejections(),
    };

    private List<LimitRejections> ReadRejections() =>
    [
        .. from limit in s_limits
           let count = (long)ReadIntervals(limit.Metric, limit.Labels).Sum(static each => each.Sum)
           where count > 0
           select new LimitRejections(limit.Limit, count),
    ];

    private FollowerLoad ReadFollower(string id)
    {
        var peer = new MetricLabel("peer_id", id);
        List<Aggregate> heartbeats = ReadIntervals(LoadMetrics.Heartbeat, peer);
        (double mean, double fastest) = _period == LoadPeriod.Minute
            ? (GetMean(heartbeats), GetTypical(heartbeats, static each => each.Min))
            : (GetMeanWithoutLongest(heartbeats), heartbeats.Select(static each => each.Min).DefaultIfEmpty().Min());
        return new FollowerLoad(id, Math.Round(mean, 3), Math.Round(fastest, 3), GetMean(ReadIntervals(LoadMetrics.Append, peer)));
    }

    /// <summary>One pause of a server delays one heartbeat, which must not look like packet loss.</summary>
    private static double GetMeanWithoutLongest(List<Aggregate> intervals) => intervals.Sum(static each => each.Count) is > 1 and var count
        ? (intervals.Sum(static each => each.Sum) - intervals.Max(static each => each.Max)) / (count - 1) : 0;

    private double ReadMean(string metric) => GetMean(ReadIntervals(metric));

    private double ReadLast(string metric) => _metrics.FindLoadSeries(metric).Select(static each => each.Last).DefaultIfEmpty().Max();

    private double GetMean(List<Aggregate> intervals) => Math.Round(
        _period == LoadPeriod.Minute ? GetTypical(intervals, static each => each.Mean)
        : intervals.Sum(static each => each.Sum) / Math.Max(1, intervals.Sum(static each => each.Count)),
        3);

    /// <summary>For a minute, returns the highest value that both its halves have reached, so that only a recurring peak counts.</summary>
    private double GetLongest(List<Aggregate> intervals)
    {
        long middle = (_first + _current) / 2;
        return _period == LoadPeriod.Recent ? GetMax(intervals)
            : Math.Min(GetMax(intervals.Where(each => each.Interval < middle)), GetMax(intervals.Where(each => each.Interval >= middle)));

        static double GetMax(IEnumerable<Aggregate> part) => part.Select(static each => each.Max).DefaultIfEmpty().Max();
    }

    /// <summary>Returns the median of the intervals' values, so that a stall or a burst does not count.</summary>
    private double GetTypical(List<Aggregate> intervals, Func<Aggregate, double> getValue) =>
        intervals.Count(each => each.Interval < _current) < IntervalsMin
            ? 0 : intervals.Select(getValue).Order().ElementAt((intervals.Count - 1) / 2);

    /// <summary>Returns the period's intervals that have values, of the series that have all these labels.</summary>
    private List<Aggregate> ReadIntervals(string metric, params MetricLabel[] labels)
    {
        List<Aggregate> intervals = [];
        foreach (MetricSeries series in _metrics.FindLoadSeries(metric))
        {
            if (!Array.TrueForAll(labels, label => Array.IndexOf(series.Labels, label) >= 0)) continue;
            for (long interval = _first; interval <= _current; interval++)
            {
                if (series.TryRead(interval, out Aggregate aggregate)) intervals.Add(aggregate);
            }
        }

        return intervals;
    }
}

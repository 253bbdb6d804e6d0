using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Xds.Delta;

/// <summary>
/// Reports how many resources one proxy currently rejects. A gauge appears only in the intervals in which it is recorded, so this class
/// repeats a value above zero. A proxy that never rejects anything has no series and no timer.
/// </summary>
internal sealed class RejectionGauge(IMetrics metrics, TimeProvider time, string proxyId) : IDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private IMetricSeries? _series;
    private ITimer? _timer;
    private int _count;

    public void Set(int count)
    {
        if (count == _count) return;
        _series ??= metrics.Series(MetricKind.Gauge, "xds.server.rejected_resources", new MetricLabel("proxy", proxyId));
        lock (_gate) _series.Record(_count = count);
        _timer?.Dispose();
        _timer = count == 0 ? null : time.CreateTimer(static gauge => ((RejectionGauge)gauge!).Repeat(), this, s_interval, s_interval);
    }

    public void Dispose()
    {
        Set(0);
        _timer?.Dispose();
    }

    private void Repeat()
    {
        lock (_gate) _series!.Record(_count);
    }
}

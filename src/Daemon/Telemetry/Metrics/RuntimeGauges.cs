using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// Emits the runtime metrics and dropped telemetry counts every second. Thread pool threads are reported in place of goroutines.
/// </summary>
internal sealed class RuntimeGauges : IDisposable
{
    /// <summary>
    /// The interval for counting file descriptors, which is slow when there are many. Each metrics interval still gets two readings.
    /// </summary>
    private const int SecondsPerCount = 5;

    private readonly Lock _gate = new();
    private readonly MetricsRegistry _metrics;
    private readonly DropReports? _drops;
    private readonly ITimer _timer;
    private readonly MetricSeries _version;
    private TimeSpan _lastPause;
    private int _seconds;

    public RuntimeGauges(MetricsRegistry metrics, ApiVersion version, DropReports? drops = null, TimeProvider? time = null)
    {
        _metrics = metrics;
        _drops = drops;
        _version = metrics.Series(
            MetricKind.Gauge, "version", new MetricLabel("version", version.Release), new MetricLabel("pre_release", ""));
        _timer = (time ?? TimeProvider.System).CreateTimer(
            static state => ((RuntimeGauges)state!).Emit(), this, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    public void Dispose() => _timer.Dispose();

    private void Emit()
    {
        // On a CPU-starved host, the previous tick may still be running.
        if (!_gate.TryEnter()) return;
        try
        {
            TimeSpan delay = GC.GetTotalPauseDuration();
            _metrics.SetGauge("runtime.num_goroutines", ProcessMetrics.WorkCount());
            _metrics.SetGauge("runtime.alloc_bytes", GC.GetTotalMemory(false));
            _metrics.SetGauge("runtime.sys_bytes", Environment.WorkingSet);
            _metrics.SetGauge("runtime.total_gc_runs", GC.CollectionCount(0));
            _metrics.SetGauge("runtime.total_gc_pause_ns", delay.TotalNanoseconds);
            if (delay > _lastPause) _metrics.AddSample("runtime.gc_pause_ns", (delay - _lastPause).TotalNanoseconds);
            _lastPause = delay;
            _version.Record(1);
            if (_seconds++ % SecondsPerCount == 0) _metrics.SetGauge("runtime.open_fds", ProcessMetrics.OpenDescriptors());
            _drops?.Report();
        }
        finally
        {
            _gate.Exit();
        }
    }
}

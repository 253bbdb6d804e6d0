using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Telemetry.Load;

/// <summary>A process's CPU and GC totals since its start, and its current heap.</summary>
/// <param name="HeapBytes">The live heap after the last full GC.</param>
internal readonly record struct ResourceUsage(
    TimeSpan Cpu, int Cores, CpuContention Contention, TimeSpan GcPauses, long HeapBytes, long HeapLimitBytes)
{
    public static ResourceUsage ReadProcess() => new(
        Environment.CpuUsage.TotalTime, Environment.ProcessorCount, CurrentPlatform.Host.ReadCpuContention(),
        GC.GetTotalPauseDuration(), ReadLiveBytes(), MemoryBudget.Process.LimitBytes);

    /// <summary>Returns the heap after the last full GC, because other GCs leave the garbage of the old generation in it.</summary>
    public static long ReadLiveBytes()
    {
        return SelectLiveBytes(Read(GCKind.FullBlocking), Read(GCKind.Background));

        static (long Index, long Bytes) Read(GCKind kind)
        {
            GCMemoryInfo info = GC.GetGCMemoryInfo(kind);
            return (info.Index, Math.Max(0, info.HeapSizeBytes - info.FragmentedBytes));
        }
    }

    /// <summary>
    /// Returns the result of the later GC. If the runtime turns a background GC into a blocking one, as it does for a small heap, it also
    /// reports an empty background GC with the same index.
    /// </summary>
    public static long SelectLiveBytes((long Index, long Bytes) blocking, (long Index, long Bytes) background) =>
        blocking.Index >= background.Index ? blocking.Bytes : background.Bytes;
}

/// <summary>Emits a server's use of CPU and memory, and how long it waits for them.</summary>
internal sealed class ResourceGauges : IDisposable
{
    /// <summary>Gives each metrics interval two samples.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly IMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly Func<ResourceUsage> _read;
    private readonly ITimer _timer;
    private ResourceUsage _previous;
    private long _previousAt;

    public ResourceGauges(IMetrics metrics, TimeProvider time, Func<ResourceUsage> read)
    {
        (_metrics, _time, _read) = (metrics, time, read);
        (_previous, _previousAt) = (read(), time.GetTimestamp());
        // Unlike the other figures, the limit needs no interval. A benchmark of a new cluster reports it.
        ReportCpuLimit(_previous);
        _timer = time.CreateTimer(static state => ((ResourceGauges)state!).Emit(), this, s_interval, s_interval);
    }

    public void Dispose() => _timer.Dispose();

    private void Emit()
    {
        // On a CPU-starved host, the previous tick may still be running, or may have only just ended.
        if (!_gate.TryEnter()) return;
        try
        {
            if (_time.GetElapsedTime(_previousAt) < s_interval / 2) return;
            (ResourceUsage usage, long now) = (_read(), _time.GetTimestamp());
            Report(usage, _time.GetElapsedTime(_previousAt, now));
            (_previous, _previousAt) = (usage, now);
        }
        finally
        {
            _gate.Exit();
        }
    }

    private void Report(ResourceUsage usage, TimeSpan elapsed)
    {
        (CpuContention before, CpuContention after) = (_previous.Contention, usage.Contention);
        TimeSpan waited = after.Waited - before.Waited;
        _metrics.SetGauge(LoadMetrics.CpuUsed, (usage.Cpu - _previous.Cpu) / elapsed);
        _metrics.SetGauge(LoadMetrics.CpuBusiestThread, Math.Min((after.BusiestThread - before.BusiestThread) / elapsed, 1));
        ReportCpuLimit(usage);
        _metrics.SetGauge(LoadMetrics.CpuWaiting, waited / elapsed);
        _metrics.SetGauge(LoadMetrics.CpuDelay, waited.TotalMilliseconds / Math.Max(1, after.Waits - before.Waits));
        // The total jumps when the quota changes.
        _metrics.SetGauge(LoadMetrics.CpuThrottled, Math.Clamp((after.Throttled - before.Throttled) / elapsed, 0, 1));
        _metrics.SetGauge(LoadMetrics.GcPaused, Math.Min((usage.GcPauses - _previous.GcPauses) / elapsed, 1));
        _metrics.SetGauge(LoadMetrics.HeapLive, usage.HeapBytes);
        _metrics.SetGauge(LoadMetrics.HeapLimit, usage.HeapLimitBytes);
    }

    private void ReportCpuLimit(ResourceUsage usage) => _metrics.SetGauge(
        LoadMetrics.CpuLimit, usage.Contention.QuotaCores > 0 ? Math.Min(usage.Contention.QuotaCores, usage.Cores) : usage.Cores);
}

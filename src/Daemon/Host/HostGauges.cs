using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// Emits the host's CPU, memory and disk usage. Measures on its own thread, so that a hung disk does not stop the other gauges.
/// </summary>
internal sealed class HostGauges : IDisposable
{
    /// <summary>Gives each metrics interval two samples.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, CpuTimes> _lastTimes = [];
    private readonly string _directory;
    private readonly IMetrics _metrics;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private bool _hasFailed;

    private HostGauges(string directory, IMetrics metrics, TimeProvider time, ILogger logger)
    {
        (_directory, _metrics, _logger) = (directory, metrics, logger);
        var emit = new CoalescedWork(new WorkQueue("host-gauges"), Emit);
        _timer = time.CreateTimer(_ => emit.Request(), null, TimeSpan.Zero, s_interval);
    }

    /// <summary>Returns null unless <c>telemetry.enable_host_metrics</c> is set.</summary>
    public static HostGauges? Start(AgentConfig config, IMetrics metrics, TimeProvider time, ILogger logger) =>
        config.Telemetry.EnableHostMetrics ? new HostGauges(config.Node.DevMode ? "" : config.Node.DataDir, metrics, time, logger) : null;

    public void Dispose() => _timer.Dispose();

    private void Emit()
    {
        try
        {
            EmitCpus();
            EmitMemory();
            _metrics.SetGauge("host.uptime", CurrentPlatform.Host.ReadUptime());
            if (_directory.Length > 0) EmitDisk();
            _hasFailed = false;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed) ProcessLog.HostMetricsFailed(_logger, ex.Message);
            _hasFailed = true;
        }
    }

    /// <summary>Emits each CPU's usage since the previous measurement, or since boot for the first measurement.</summary>
    private void EmitCpus()
    {
        foreach (CpuTimes now in CurrentPlatform.Host.ReadCpuTimes())
        {
            CpuTimes last = _lastTimes.GetValueOrDefault(now.Name);
            _lastTimes[now.Name] = now;
            if (now.Total <= last.Total) continue;
            double scale = 100.0 / (now.Total - last.Total);
            var cpu = new MetricLabel("cpu", now.Name);
            Set("host.cpu.total", (now.Busy - last.Busy) * scale, cpu);
            Set("host.cpu.user", (now.User - last.User) * scale, cpu);
            Set("host.cpu.system", (now.Kernel - last.Kernel) * scale, cpu);
            Set("host.cpu.idle", (now.Idle - last.Idle) * scale, cpu);
            Set("host.cpu.iowait", (now.IoWait - last.IoWait) * scale, cpu);
        }
    }

    private void EmitMemory()
    {
        HostMemory.Usage memory = HostMemory.Measure();
        _metrics.SetGauge("host.memory.total", memory.Total);
        _metrics.SetGauge("host.memory.available", memory.Available);
        _metrics.SetGauge("host.memory.free", memory.Free);
        _metrics.SetGauge("host.memory.used", memory.Used);
        _metrics.SetGauge("host.memory.used_percent", memory.UsedPercent);
    }

    private void EmitDisk()
    {
        HostDisk.Usage disk = HostDisk.Measure(_directory);
        var path = new MetricLabel("path", _directory);
        Set("host.disk.size", disk.Total, path);
        Set("host.disk.used", disk.Used, path);
        Set("host.disk.available", disk.Free, path);
        Set("host.disk.used_percent", disk.UsedPercent, path);
        Set("host.disk.inodes_percent", disk.InodesUsedPercent, path);
    }

    private void Set(string name, double value, MetricLabel label) => _metrics.Series(MetricKind.Gauge, name, label).Record(value);
}

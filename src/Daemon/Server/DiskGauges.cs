using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Emits the size and free space of the data directory's file system. Measures on its own thread, so that a hung disk does not stop the
/// other gauges.
/// </summary>
/// <param name="directory">The data directory, or empty if the server has none.</param>
internal sealed class DiskGauges(string directory, IMetrics metrics, TimeProvider time) : IDisposable
{
    /// <summary>Gives each metrics interval two samples.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private ITimer? _timer;

    public void Start()
    {
        if (directory.Length == 0) return;
        var emit = new CoalescedWork(new WorkQueue("disk-gauges"), Emit);
        _timer = time.CreateTimer(_ => emit.Request(), null, TimeSpan.Zero, s_interval);
    }

    public void Dispose() => _timer?.Dispose();

    private void Emit()
    {
        DiskSpace space = DiskSpace.Measure(directory);
        metrics.SetGauge("server.disk.free_bytes", space.Free);
        metrics.SetGauge("server.disk.size_bytes", space.Size);
    }
}

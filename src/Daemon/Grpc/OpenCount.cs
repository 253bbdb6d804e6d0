using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Grpc;

/// <summary>Tracks a gauge of currently open connections or streams, and a counter of the total opened.</summary>
internal sealed class OpenCount(IMetrics metrics, string gauge, string counter)
{
    private int _open;

    public void Opened()
    {
        metrics.SetGauge(gauge, Interlocked.Increment(ref _open));
        metrics.IncrCounter(counter);
    }

    public void Closed() => metrics.SetGauge(gauge, Interlocked.Decrement(ref _open));
}

using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Server.Dataplanes;

/// <summary>
/// Limits a server to its share of the xDS streams of catalog proxies, gradually drains the streams above that share, and paces their
/// updates. It runs no timer while there is no stream. Thread safe.
/// </summary>
/// <param name="measure">Returns the current numbers. Only called while there are streams, or for a new one.</param>
/// <param name="updatesPerSecond">Zero or less for no limit.</param>
internal sealed class StreamBalancer(Func<StreamShare> measure, double updatesPerSecond, IMetrics metrics, TimeProvider time)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Slot> _slots = [];
    private readonly long _start = time.GetTimestamp();
    private ITimer? _timer;
    private TimeSpan _nextUpdate;
    private bool _isClosed;

    /// <inheritdoc cref="Role.IProxyCatalog.TryAddStream"/>
    public IDisposable? TryAdd(Action drain)
    {
        StreamShare share = measure();
        lock (_gate)
        {
            if (_isClosed || _slots.Count >= share.AdmissionLimit) return null;
            var slot = new Slot(this, drain);
            _slots.Add(slot);
            _timer ??= time.CreateTimer(static balancer => ((StreamBalancer)balancer!).Rebalance(), this, s_interval, s_interval);
            return slot;
        }
    }

    /// <summary>Rejects all further streams, because this server is about to stop.</summary>
    public void Close()
    {
        lock (_gate) _isClosed = true;
    }

    /// <inheritdoc cref="Role.IProxyCatalog.ReserveUpdate"/>
    public TimeSpan ReserveUpdate()
    {
        if (updatesPerSecond <= 0) return TimeSpan.Zero;
        lock (_gate)
        {
            TimeSpan now = time.GetElapsedTime(_start), turn = _nextUpdate > now ? _nextUpdate : now;
            _nextUpdate = turn + (s_interval / Math.Max(updatesPerSecond, 1));
            return turn - now;
        }
    }

    private void Rebalance()
    {
        StreamShare share = measure();
        if (share.Limit != StreamShare.Unlimited) metrics.SetGauge("xds.server.idealStreamsMax", share.Limit);
        Slot[] drained;
        lock (_gate)
        {
            if (_slots.Count <= share.Limit) return;
            drained = [.. _slots.Shuffle().Take(Math.Min(_slots.Count - share.Limit, share.DrainsPerSecond))];
            foreach (Slot slot in drained) Remove(slot);
        }

        foreach (Slot slot in drained)
        {
            metrics.IncrCounter("xds.server.streamDrained");
            slot.Drain();
        }
    }

    private void Remove(Slot slot)
    {
        lock (_gate)
        {
            if (!_slots.Remove(slot) || _slots.Count > 0) return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    private sealed class Slot(StreamBalancer balancer, Action drain) : IDisposable
    {
        public void Drain() => drain();

        public void Dispose() => balancer.Remove(this);
    }
}

/// <summary>How many streams a server may have, and how fast it ends the others.</summary>
/// <param name="Limit">The streams above this number are drained.</param>
/// <param name="AdmissionLimit">New streams are rejected at this number.</param>
internal readonly record struct StreamShare(int Limit, int AdmissionLimit, int DrainsPerSecond)
{
    public const int Unlimited = int.MaxValue;

    /// <summary>So few streams burden no server, whereas a dataplane that is turned away may not reach another one for minutes.</summary>
    public const int LimitMin = 256;

    /// <summary>The share of a server that no longer follows the cluster's state.</summary>
    public static StreamShare None { get; } = new(0, 0, Unlimited);

    public static StreamShare All { get; } = new(Unlimited, Unlimited, 0);

    /// <summary>Returns 110% of an even share. The proxies of a lost server are admitted before gossip has reported the loss.</summary>
    /// <param name="proxies">The sidecars and gateways in the catalog, connected or not.</param>
    public static StreamShare Divide(int proxies, int servers)
    {
        return new(GetShare(servers), GetShare(servers - 1), Math.Clamp((proxies - 256) / 256, 1, 10));

        int GetShare(int count) => Math.Max((int)Math.Ceiling(proxies * 1.1m / Math.Max(count, 1)), LimitMin);
    }
}

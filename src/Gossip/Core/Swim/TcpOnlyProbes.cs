namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>
/// Detects blocked UDP from the recent probes that only the TCP fallback completed. A stall or a restart of either node also causes such a
/// probe, but never a series of them without a late ack. Members are identified by their name arrays.
/// </summary>
internal sealed class TcpOnlyProbes(TimeSpan probeInterval)
{
    private const int SeriesLength = 5;
    private const int CountMax = 64;

    /// <summary>How many probe intervals a probe is retained. In a large pool, a member's next probe may be hours away.</summary>
    private const int LifetimeIntervals = 300;

    private readonly List<(byte[] Name, uint SeqNo, TimeSpan At)> _probes = [];

    /// <summary>The number of probes, of any members, since the last ack over UDP.</summary>
    private int _sinceUdpAck;

    public void Add(byte[] name, uint seqNo, TimeSpan now)
    {
        if (_probes.Count == CountMax) _probes.RemoveAt(0);
        _probes.Add((name, seqNo, now));
        _sinceUdpAck = Math.Min(_sinceUdpAck + 1, SeriesLength);
    }

    /// <param name="name">The target if the ack belongs to the current probe, otherwise null.</param>
    public void OnUdpAck(uint seqNo, byte[]? name)
    {
        _sinceUdpAck = 0;
        for (int i = _probes.Count - 1; i >= 0; i--)
        {
            if (_probes[i].SeqNo == seqNo) name = _probes[i].Name;
            if (_probes[i].Name == name) _probes.RemoveAt(i);
        }
    }

    public bool Contains(byte[] name)
    {
        foreach ((byte[] probed, _, _) in _probes)
        {
            if (probed == name) return true;
        }

        return false;
    }

    /// <summary>Returns the members that have a series of their own, or all probed members if UDP reaches no member.</summary>
    public IEnumerable<byte[]> FindBlocked(TimeSpan now) => _probes
        .Where(probe => (now - probe.At) / LifetimeIntervals < probeInterval).Select(static probe => probe.Name)
        .GroupBy(static name => name).Where(series => _sinceUdpAck == SeriesLength || series.Count() >= SeriesLength)
        .Select(static series => series.Key);
}

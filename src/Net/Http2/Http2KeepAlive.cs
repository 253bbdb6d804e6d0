namespace Consul.Fast.Net.Http2;

/// <summary>When a silent peer is pinged. A dead connection is closed within two intervals and the timeout.</summary>
/// <param name="Interval">The peer is pinged after a whole interval in which nothing was received.</param>
/// <param name="Timeout">How long to wait for anything from the peer after the ping.</param>
public sealed record Http2KeepAlive(TimeSpan Interval, TimeSpan Timeout)
{
    /// <summary>Agents send their own pings more often than this.</summary>
    public static Http2KeepAlive Default { get; } = new(TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(20));

    /// <summary>Notices a dead connection within 45 s. Consul disconnects a client whose pings are less than 15 s apart.</summary>
    public static Http2KeepAlive ForPeers { get; } = new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(15));
}

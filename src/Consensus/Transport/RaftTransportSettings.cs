using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Settings and dependencies of a <see cref="RaftTransport"/>.</summary>
public sealed record RaftTransportSettings
{
    /// <summary>The log store, for reading entries that are no longer in memory.</summary>
    public required ILogStore Log { get; init; }

    /// <summary>The snapshot store, for sending snapshots to peers.</summary>
    public required ISnapshotStore Snapshots { get; init; }

    /// <summary>The dialer, which determines TLS use and the source address.</summary>
    public required TcpDialer Dialer { get; init; }

    /// <summary>The local datacenter, which is part of the server name required in a peer's certificate.</summary>
    public required string Datacenter { get; init; }

    /// <summary>
    /// Returns the current <c>ip:port</c> for a Raft server ID, or null if unknown, in which case the address from the configuration is
    /// dialed. Called for each request, from any thread; must not block.
    /// </summary>
    public Func<string, string?> GetAddress { get; init; } = static _ => null;

    public IRaftPeerPolicy Peers { get; init; } = new OpenPeerPolicy();

    /// <summary>
    /// Returns whether the node's start is postponed indefinitely. Incoming connections are then closed instead of waiting for the node,
    /// because a Consul server does not exit until its open requests have timed out. Called from any thread; must not block.
    /// </summary>
    public Func<bool> IsStartPostponed { get; init; } = static () => false;

    public required TimerWheel Timers { get; init; }

    public required ILogger Logger { get; init; }

    public IMetrics Metrics { get; init; } = NoMetrics.Instance;

    /// <summary>
    /// Timeout for a round trip, and for each write and each reply in a pipeline. A snapshot gets this much time per 256 KiB.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum bytes of entries that one request reads from the log; a single entry may be larger. The core does not know their sizes, so
    /// those that it requests might not fit in memory here or on the peer. A peer that lags behind large entries receives this much per
    /// round trip, so the default equals the window for entries that are in memory.
    /// </summary>
    public long MaxLoadedBytes { get; init; } = Core.Peer.MaxInflightBytes;

    /// <summary>How long an idle connection stays open.</summary>
    public TimeSpan IdleLimit { get; init; } = TimeSpan.FromSeconds(30);
}

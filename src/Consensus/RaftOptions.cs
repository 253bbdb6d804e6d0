using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Consensus;

/// <summary>Settings of a Raft node.</summary>
public sealed record RaftOptions
{
    /// <summary>This server's node ID (a UUID string).</summary>
    public required string ServerId { get; init; }

    /// <summary>This server's RPC address, <c>ip:port</c>, exactly as other members compute it.</summary>
    public required string ServerAddress { get; init; }

    /// <summary>
    /// Whether this server never starts an election. While the configuration lists it as a voter, it still grants votes, because the other
    /// voters may need it for their quorum.
    /// </summary>
    public bool IsReadReplica { get; init; }

    public RaftTimings Timings { get; init; } = RaftTimings.ForMultiplier(5);

    public SnapshotPolicy Snapshots { get; init; } = new();

    /// <summary>Maximum number of entries in one AppendEntries request.</summary>
    public int MaxAppendEntries { get; init; } = 64;

    /// <summary>
    /// Maximum number of proposals in flight; further proposals wait. Several times the expected concurrency, to allow group commit.
    /// </summary>
    public int MaxPendingProposals { get; init; } = 8192;

    /// <summary>Maximum payload bytes in flight. A larger proposal is admitted if it is the only one.</summary>
    public long MaxPendingBytes { get; init; } = 64 << 20;

    /// <summary>
    /// Maximum bytes of applied entries that stay in memory for lagging peers, which otherwise get them from disk. The same limit applies
    /// to the entries that wait to be applied.
    /// </summary>
    public long MaxCachedBytes { get; init; } = Core.RaftCoreSettings.DefaultCachedBytes;

    /// <summary>How long a proposal waits for capacity before it fails with <see cref="RaftErrors.EnqueueTimeout"/>.</summary>
    public TimeSpan EnqueueTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a graceful shutdown waits for in-flight operations.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The directory of <c>peers.json</c>, used to recover from quorum loss; null for none.</summary>
    public string? PeersDirectory { get; init; }

    /// <summary>The sink for the node's metrics.</summary>
    public IMetrics Metrics { get; init; } = NoMetrics.Instance;

    /// <summary>Random seed for election timeouts; different on every server.</summary>
    public ulong Seed { get; init; } = (ulong)Random.Shared.NextInt64();
}

/// <summary>Controls when snapshots are taken and how many log entries are retained. Reloadable.</summary>
/// <param name="Interval">The log is checked after a random delay in [interval, 2 × interval).</param>
/// <param name="Threshold">Number of entries since the last snapshot that triggers a new snapshot.</param>
/// <param name="TrailingLogs">Number of entries retained after a snapshot for lagging followers.</param>
public sealed record SnapshotPolicy(TimeSpan Interval, ulong Threshold, ulong TrailingLogs)
{
    public SnapshotPolicy()
        : this(TimeSpan.FromSeconds(30), 16384, 10240)
    {
    }
}

namespace Consul.Fast.Consensus.Core;

/// <summary>Settings for the Raft core.</summary>
/// <param name="ServerId">This server's node ID.</param>
/// <param name="ServerAddress">This server's address, compared byte for byte with the address that peers use for it.</param>
/// <param name="Timings">The Raft timeouts.</param>
/// <param name="MaxAppendEntries">Maximum number of entries in one AppendEntries request.</param>
/// <param name="Seed">Seed for all random choices.</param>
/// <param name="Epoch">The UTC time at which the monotonic time was zero; used to timestamp entries.</param>
internal sealed record RaftCoreSettings(
    string ServerId,
    string ServerAddress,
    RaftTimings Timings,
    int MaxAppendEntries,
    ulong Seed,
    DateTime Epoch)
{
    public const long DefaultCachedBytes = 32 << 20;

    /// <summary>The term of the state with which a bootstrap or a restore creates a cluster.</summary>
    public const ulong BootstrapTerm = 1;

    /// <inheritdoc cref="RaftOptions.IsReadReplica"/>
    public bool IsReadReplica { get; init; }

    /// <summary>
    /// Whether this server skips its first heartbeat timeout, because no other server has a log with which it could be the leader.
    /// </summary>
    public bool CampaignsEarly { get; init; }

    /// <summary>The term of the state with which the cluster was created. No leader has had this term.</summary>
    public ulong InitialTerm { get; init; } = BootstrapTerm;

    /// <inheritdoc cref="RaftOptions.MaxCachedBytes"/>
    public long MaxCachedBytes { get; init; } = DefaultCachedBytes;
}

/// <summary>The state that a server recovers from disk at startup.</summary>
/// <param name="FirstIndex">Oldest entry in the log; ignored when the log holds nothing above the snapshot.</param>
/// <param name="LastIndex">Newest entry in the log, or the snapshot's index when the log is empty.</param>
/// <param name="Terms">Terms of the entries in the log.</param>
/// <param name="Latest">The newest configuration in the log or snapshot.</param>
/// <param name="Committed">The configuration before the newest.</param>
internal sealed record RecoveredState(
    HardState HardState,
    ulong SnapshotIndex,
    ulong SnapshotTerm,
    ConfigurationPoint SnapshotConfiguration,
    ulong FirstIndex,
    ulong LastIndex,
    TermSpans Terms,
    ConfigurationPoint Latest,
    ConfigurationPoint Committed)
{
    public static readonly RecoveredState Empty = new(
        new HardState(0, 0, ""), 0, 0, ConfigurationPoint.None, 1, 0, TermSpans.Empty, ConfigurationPoint.None, ConfigurationPoint.None);

    /// <summary>The server IDs in the snapshot's configuration and in those of the log, including servers that were removed.</summary>
    public IReadOnlyCollection<string> ListedIds { get; init; } = [];
}

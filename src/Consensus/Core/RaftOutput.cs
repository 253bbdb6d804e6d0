namespace Consul.Fast.Consensus.Core;

/// <summary>
/// The core's outputs, filled by its inputs and by <see cref="RaftCore.Flush"/>. The driver executes and then clears them. The outputs do
/// not depend on each other: the core defers anything that must wait for a write.
/// </summary>
internal sealed class RaftOutput
{
    /// <summary>The sequential ID of the write; 0 if there is nothing to write.</summary>
    public long WriteId { get; set; }

    /// <summary>The write's generation. After a failed write, the driver drops all queued writes of the same generation.</summary>
    public int WriteGeneration { get; set; }

    /// <summary>Whether to empty the log before this write, because a snapshot replaces it.</summary>
    public bool ResetLog { get; set; }

    public HardState? HardState { get; set; }

    /// <summary>Entries to append; an index that is not above its predecessor replaces the tail from there.</summary>
    public List<LogEntry> Entries { get; } = [];

    public List<PeerRequest> Requests { get; } = [];

    public List<PeerReply> Replies { get; } = [];

    /// <summary>Index of the first entry in <see cref="Committed"/>.</summary>
    public ulong FirstCommitted { get; set; }

    /// <summary>Consecutive entries to apply. A null entry must be read from the log.</summary>
    public List<LogEntry?> Committed { get; } = [];

    /// <summary>
    /// Entries in <see cref="Committed"/> up to this index were committed by this server as leader, before any change in
    /// <see cref="Roles"/>. They belong to its own proposals, even if it steps down immediately afterwards.
    /// </summary>
    public ulong LedUpTo { get; set; }

    /// <summary>Role changes in order.</summary>
    public List<RaftRole> Roles { get; } = [];

    /// <summary>Events to log.</summary>
    public List<RaftNotice> Notices { get; } = [];

    /// <summary>A snapshot to receive and restore. The driver reports the result with <see cref="RaftCore.OnSnapshotInstalled"/>.</summary>
    public SnapshotInstall? Install { get; set; }

    /// <summary>Whether to cancel the snapshot being received, because it comes from a former leader.</summary>
    public bool CancelInstall { get; set; }

    /// <summary>Whether to take a snapshot soon, because a peer needs one and none exists.</summary>
    public bool WantSnapshot { get; set; }

    public bool IsEmpty =>
        WriteId == 0 && Requests.Count == 0 && Replies.Count == 0 && Committed.Count == 0 && Roles.Count == 0 && Install is null &&
        !CancelInstall && !WantSnapshot && Notices.Count == 0;

    public void Clear()
    {
        WriteId = 0;
        ResetLog = false;
        HardState = null;
        Entries.Clear();
        Requests.Clear();
        Replies.Clear();
        Committed.Clear();
        Roles.Clear();
        Notices.Clear();
        LedUpTo = 0;
        Install = null;
        CancelInstall = false;
        WantSnapshot = false;
    }
}

/// <summary>
/// A request to send. The driver reports each result exactly once, through <see cref="RaftCore.OnResponse"/> or
/// <see cref="RaftCore.OnRequestFailed"/>. A successful TimeoutNow need not be reported.
/// </summary>
internal readonly record struct PeerRequest(RaftServer Peer, RaftRequest Request);

/// <param name="Token">The opaque token that the driver passed with the request.</param>
internal readonly record struct PeerReply(object Token, RaftResponse Response);

internal sealed record SnapshotInstall(InstallSnapshotRequest Request, object Token);

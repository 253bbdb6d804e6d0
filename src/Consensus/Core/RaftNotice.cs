namespace Consul.Fast.Consensus.Core;

/// <summary>An event for the driver to log.</summary>
/// <param name="Subject">The server ID or address that the event concerns.</param>
/// <param name="Number">An index or count, depending on the kind.</param>
internal readonly record struct RaftNotice(RaftNoticeKind Kind, string Subject = "", ulong Number = 0);

internal enum RaftNoticeKind
{
    /// <summary>A follower lost contact with its leader. The subject is the leader.</summary>
    HeartbeatTimeout,

    /// <summary>An election timed out without a winner.</summary>
    ElectionTimeout,

    /// <summary>A quorum has granted its votes, but too few of them are proven. The subject lists the voters that did not reply.</summary>
    ElectionBlocked,

    /// <summary>This server won an election. The number is the vote tally.</summary>
    ElectionWon,

    /// <summary>The leader could not reach a quorum within its lease.</summary>
    QuorumLost,

    /// <summary>The leader is transferring leadership because its disk has stalled.</summary>
    DiskHangs,

    /// <summary>The leader is transferring leadership because its disk is slow. The number is the latency in milliseconds.</summary>
    DiskSlow,

    /// <summary>The leader stepped down because its heartbeats reach a quorum, but its entries do not.</summary>
    ReplicationBlocked,

    PeerAdded,

    /// <summary>A peer was removed. The number is the last index to replicate to it.</summary>
    PeerRemoved,

    /// <summary>The local state was never part of the leader's log. The subject is the leader.</summary>
    Diverged,
}

namespace Consul.Fast.Consensus.Core;

/// <summary>A Raft request. Immutable; the sender retains it to interpret the reply.</summary>
/// <param name="Term">Term of the sender.</param>
internal abstract record RaftRequest(ulong Term);

/// <param name="Leader">The leader's address.</param>
/// <param name="PrevIndex">Index just before the first entry.</param>
/// <param name="PrevTerm">Term of the entry at <c>PrevIndex</c>.</param>
/// <param name="Entries">The entries, or null when the driver has to load <paramref name="Count"/> of them from the log.</param>
/// <param name="Count">Number of entries after <paramref name="PrevIndex"/>.</param>
/// <param name="LeaderCommit">The leader's commit index.</param>
/// <param name="Heartbeat">Whether this is a heartbeat, which carries only term and leader and is handled without disk I/O.</param>
/// <param name="Round">The verification round that the heartbeat confirms. Not sent on the wire.</param>
/// <param name="SentAt">The send time on the sender's clock. Not sent on the wire.</param>
/// <param name="Size">Approximate size of the entries in bytes. Not sent on the wire.</param>
internal sealed record AppendRequest(
    ulong Term,
    string Leader,
    ulong PrevIndex,
    ulong PrevTerm,
    IReadOnlyList<LogEntry>? Entries,
    int Count,
    ulong LeaderCommit,
    bool Heartbeat = false,
    ulong Round = 0,
    TimeSpan SentAt = default,
    int Size = 0) : RaftRequest(Term)
{
    /// <summary>Index of the last entry carried, or <see cref="PrevIndex"/> when there is none.</summary>
    public ulong LastIndex => PrevIndex + (ulong)Count;
}

/// <param name="Candidate">The candidate's address.</param>
/// <param name="LeadershipTransfer">True if the current leader requested this election to transfer leadership.</param>
internal sealed record VoteRequest(
    ulong Term,
    string Candidate,
    ulong LastLogIndex,
    ulong LastLogTerm,
    bool LeadershipTransfer = false) : RaftRequest(Term);

/// <summary>
/// Checks whether the receiver would grant a vote in <paramref name="Term"/>, without binding it or changing any term. Only Consul.Fast
/// servers support pre-vote; the transport reports a peer without support as granting.
/// </summary>
internal sealed record PreVoteRequest(ulong Term, string Candidate, ulong LastLogIndex, ulong LastLogTerm) : RaftRequest(Term);

/// <summary>Transfers leadership: the receiver starts an election immediately. The term is not sent on the wire.</summary>
internal sealed record TimeoutNowRequest(ulong Term) : RaftRequest(Term);

/// <summary>Announces a snapshot; the driver streams the state after the request.</summary>
/// <param name="SentAt">The send time on the sender's clock. Not sent on the wire.</param>
internal sealed record InstallSnapshotRequest(
    ulong Term,
    string Leader,
    ulong LastLogIndex,
    ulong LastLogTerm,
    ConfigurationPoint Configuration,
    TimeSpan SentAt = default) : RaftRequest(Term);

/// <param name="Term">Term of the responder.</param>
internal abstract record RaftResponse(ulong Term);

/// <param name="LastLog">The responder's last index before it processed the request.</param>
/// <param name="NoRetryBackoff">
/// True if the previous-entry check failed, so the leader should retry immediately with earlier entries.
/// </param>
internal sealed record AppendResponse(ulong Term, ulong LastLog, bool Success, bool NoRetryBackoff = false) : RaftResponse(Term);

/// <param name="IsUnproven">See <see cref="ElectionRule"/>. Consul neither sends nor reads it.</param>
internal sealed record VoteResponse(ulong Term, bool Granted, bool IsUnproven = false) : RaftResponse(Term);

internal sealed record InstallSnapshotResponse(ulong Term, bool Success) : RaftResponse(Term);

/// <param name="IsUnproven">See <see cref="ElectionRule"/>.</param>
internal sealed record PreVoteResponse(ulong Term, bool Granted, bool IsUnproven = false) : RaftResponse(Term);

/// <summary>Acknowledges a TimeoutNow request. The term is 0, because it is not sent on the wire.</summary>
internal sealed record TimeoutNowResponse(ulong Term) : RaftResponse(Term)
{
    /// <summary>Whether the server starts no election. On the wire, this is the error of the RPC.</summary>
    public bool IsDeclined { get; init; }
}

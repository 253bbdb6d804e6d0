namespace Consul.Fast.Consensus.Core;

/// <summary>An action that is deferred until a write is durable.</summary>
/// <param name="Write">The write to wait for.</param>
/// <param name="Kind">The kind of action.</param>
/// <param name="Term">The term in which the action was queued.</param>
/// <param name="Commit">For an append: the commit index to adopt.</param>
/// <param name="AllAt">
/// For an append: the time at which this index was the leader's commit index; null if the leader had committed more.
/// </param>
internal readonly record struct Gate(
    long Write, GateKind Kind, ulong Term, ulong Commit, object? Token, RaftResponse? Response, TimeSpan? AllAt = null);

internal enum GateKind
{
    /// <summary>A reply that carries a term or a vote.</summary>
    Reply,

    /// <summary>A reply that acknowledges stored entries.</summary>
    Stored,

    /// <summary>The start of an election: this server's own vote and its vote requests.</summary>
    Candidacy,
}

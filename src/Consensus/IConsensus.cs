namespace Consul.Fast.Consensus;

/// <summary>The interface to Raft for the rest of the server. Thread safe.</summary>
public interface IConsensus
{
    /// <summary>A consistent view of role, term and indexes. Cheap, and does not allocate when unchanged.</summary>
    RaftStatus Status { get; }

    /// <summary>
    /// Whether this server is the leader, and a quorum has confirmed that so recently that no other can have been elected. Unlike the role
    /// in <see cref="Status"/>, this is false as soon as a frozen leader resumes. Does not allocate.
    /// </summary>
    bool HasLease { get; }

    /// <summary>True while any proposal is queued, or appended but not yet applied. Does not allocate.</summary>
    bool HasPendingProposals { get; }

    /// <summary>
    /// Proposes a command and completes when it is applied locally. The entry references the payload, which must not be modified until
    /// completion. A command that is too large for a follower is rejected (<see cref="Chunking.EntryMax"/>).
    /// </summary>
    ValueTask<ProposalResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default);

    /// <summary>Completes when all earlier proposals have been applied locally.</summary>
    ValueTask<ProposalResult> BarrierAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Changes the Raft configuration and completes when the new configuration is committed. Changes are made one at a time, so this waits
    /// for any change in flight.
    /// </summary>
    ValueTask<ProposalResult> ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellation = default);

    /// <summary>Verifies with a quorum that this server is still the leader. Concurrent callers share one round.</summary>
    /// <returns>Null if leadership is confirmed, otherwise the error message.</returns>
    ValueTask<string?> VerifyLeaderAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Transfers leadership to another voter, by default the first that responds and has the whole log. New proposals are held meanwhile.
    /// After a transfer they fail with <see cref="RaftErrors.NotLeader"/>, which means that they were never logged. If the transfer fails,
    /// after two election timeouts at most, they are appended in order.
    /// </summary>
    /// <returns>Null once this server is no longer the leader, otherwise the error message.</returns>
    ValueTask<string?> TransferLeadershipAsync(string? serverId = null, CancellationToken cancellation = default);

    /// <summary>Takes a snapshot immediately, regardless of the thresholds.</summary>
    /// <returns>The snapshot, or the error message.</returns>
    ValueTask<(SnapshotMeta? Snapshot, string? Error)> SnapshotAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Replaces the state with a user snapshot, at a new index above all log entries. Pending writes fail with
    /// <see cref="RaftErrors.SnapshotRestored"/>, and so do those that are proposed meanwhile, unless the state is never replaced.
    /// </summary>
    /// <returns>Null on success, otherwise the error.</returns>
    ValueTask<string?> RestoreAsync(SnapshotMeta meta, Stream state, CancellationToken cancellation = default);

    /// <summary>Latest cluster configuration and the index of its entry.</summary>
    (ClusterConfiguration Configuration, ulong Index) Configuration { get; }

    /// <summary>Raised in order, from one task, when leadership is gained (true) or lost (false).</summary>
    event Action<bool>? LeadershipChanged;
}

/// <summary>Result of a proposal.</summary>
/// <param name="Index">Index of the entry, or 0 if the proposal was rejected.</param>
/// <param name="Value">What the state machine returned.</param>
/// <param name="Error">The Raft error message, or null. Apply errors are not reported here.</param>
public readonly record struct ProposalResult(ulong Index, object? Value, string? Error);

public enum RaftRole
{
    Follower,
    Candidate,
    Leader,
    Shutdown,
}

/// <param name="LeaderAddress"><c>ip:port</c> of the known leader, empty for none.</param>
/// <param name="LeaderId">The leader's node ID, empty if unknown.</param>
/// <param name="LastContact">
/// Time of the last contact with the leader, in <see cref="TimeProvider.GetTimestamp"/> units. Null on the leader, or if there has been no
/// contact.
/// </param>
public sealed record RaftStatus(
    RaftRole Role,
    ulong Term,
    string LeaderAddress,
    string LeaderId,
    ulong CommitIndex,
    ulong AppliedIndex,
    ulong LastLogIndex,
    ulong LastLogTerm,
    ulong LastSnapshotIndex,
    ulong LastSnapshotTerm,
    long? LastContact)
{
    /// <summary>
    /// The last time at which all committed entries were applied locally, in the units of <see cref="LastContact"/>. Null if that has not
    /// happened since startup. Not updated while this server is the leader.
    /// </summary>
    public long? CompleteAt { get; init; }

    /// <summary>The term of the entry at <see cref="AppliedIndex"/>.</summary>
    public ulong AppliedTerm { get; init; }

    /// <summary>See <see cref="HardState.IsUnproven"/>.</summary>
    public bool IsUnproven { get; init; }

    /// <summary>
    /// Returns whether the state includes the log of a term's leader up to an index. The index alone proves nothing, because this server
    /// may have restored a snapshot that this leader never received.
    /// </summary>
    public bool HasApplied(ulong term, ulong index) => AppliedTerm > term || (AppliedTerm == term && AppliedIndex >= index);
}

/// <summary>Error messages that other components and users match on.</summary>
public static class RaftErrors
{
    public const string NotLeader = "node is not the leader";
    public const string LeadershipLost = "leadership lost while committing log";
    public const string NotVoter = "node is not a voter";
    public const string Shutdown = "raft is already shutdown";
    public const string EnqueueTimeout = "timed out enqueuing operation";
    public const string NothingNew = "nothing new to snapshot";
    public const string SnapshotRestored = "snapshot restored while committing log";
    public const string TransferInProgress = "leadership transfer in progress";
    public const string TransferDeclined = "the server is stopping, or cannot start an election now";
    public const string HasLeader = "the cluster has a leader";

    public static bool IsNothingNew(string error) => error.EndsWith(NothingNew, StringComparison.Ordinal);

    public static bool IsSnapshotRestored(string error) => error.EndsWith(SnapshotRestored, StringComparison.Ordinal);
}

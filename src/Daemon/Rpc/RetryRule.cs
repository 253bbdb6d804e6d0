using Consul.Fast.Consensus;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Decides whether a failed RPC is retried. An RPC with side effects is retried only if it certainly did not run, or if it has a write ID
/// (<see cref="WriteRetry"/>).
/// </summary>
internal static class RetryRule
{
    /// <summary>For an RPC to a server or to the leader of the local datacenter, which is also retried while there is no leader.</summary>
    /// <param name="isRepeatable">Whether the RPC may run twice.</param>
    public static bool AllowsInDatacenter(RpcOutcome outcome, bool isRepeatable, string error) =>
        outcome == RpcOutcome.NotSent
            ? !RpcErrors.IsPoolShutdown(error)
            : RpcErrors.CanRetry(isRepeatable, error) || (isRepeatable && IsInterrupted(outcome, error));

    /// <summary>
    /// For an RPC to another datacenter. Its server has already waited for a leader, so that error is final. An RPC that the server could
    /// not forward is retried.
    /// </summary>
    /// <param name="isRepeatable">Whether the RPC may run twice.</param>
    public static bool AllowsAcrossDatacenters(RpcOutcome outcome, bool isRepeatable, string error) =>
        outcome == RpcOutcome.NotSent || RpcErrors.NeverArrived(error) || (isRepeatable && IsInterrupted(outcome, error));

    /// <summary>For a write with an ID, which is retried even if its outcome is unknown.</summary>
    public static bool AllowsWithId(RpcOutcome outcome, string error) =>
        IsOutcomeUnknown(outcome, error) || (outcome == RpcOutcome.Rejected && IsServerSpecific(error));

    /// <summary>Returns whether an error is due to the server or its connections, and not to the request.</summary>
    public static bool IsServerFailure(RpcOutcome outcome, string error) =>
        outcome != RpcOutcome.Rejected || IsServerSpecific(error) || IsLeaderChange(error) || IsUnforwarded(error)
        || RpcErrors.HasCause(error, RpcErrors.NoPathToDatacenter) || RpcErrors.IsRetryElsewhere(error)
        || RpcErrors.HasCausePrefix(error, RpcErrors.UnknownMethodPrefix) || RpcErrors.IsLeaderNotTracked(error);

    /// <summary>Returns whether a server could not reach the next hop, so that the RPC has run nowhere.</summary>
    public static bool IsUnforwarded(string error) =>
        RpcErrors.NeverArrived(error) || RpcErrors.HasCause(error, RpcErrors.DatacenterUnreachable);

    /// <summary>Returns whether a connection was lost, on this hop or the next, after the RPC was sent.</summary>
    public static bool IsInterrupted(RpcOutcome outcome, string error) =>
        outcome == RpcOutcome.Broken ? !RpcErrors.IsUnusableReply(error) : outcome == RpcOutcome.Rejected && RpcErrors.IsEofLike(error);

    /// <summary>Returns whether a server's error means that it has no route to the leader. Other servers may still have one.</summary>
    public static bool IsServerSpecific(string error) =>
        RpcErrors.IsNoLeader(error) || RpcErrors.NeverArrived(error) || RpcErrors.IsEofLike(error);

    /// <summary>Returns whether a write failed because of a lost connection or a leader change, and may have been applied.</summary>
    public static bool IsOutcomeUnknown(RpcOutcome outcome, string error) =>
        IsInterrupted(outcome, error) || (outcome == RpcOutcome.Rejected && IsLeaderChange(error));

    /// <summary>Returns whether callers take the error to mean that the RPC did not run, and may be repeated.</summary>
    public static bool ImpliesNoEffect(string error) =>
        RpcErrors.CanRetry(isRead: false, error) || RpcErrors.NeverArrived(error) || RpcErrors.IsRateLimited(error)
        || RpcErrors.IsRetryElsewhere(error) || error == RpcErrors.NoServers || IsLeaderRejection(error);

    /// <summary>Returns whether Raft rejected a proposal before it entered the log, or could not confirm leadership for a read.</summary>
    public static bool IsLeaderRejection(string error) =>
        RpcErrors.HasCause(error, RaftErrors.NotLeader) || RpcErrors.HasCause(error, RaftErrors.TransferInProgress);

    private static bool IsLeaderChange(string error) =>
        RpcErrors.HasCause(error, RaftErrors.LeadershipLost) || IsLeaderRejection(error) || RpcErrors.HasCause(error, RaftErrors.Shutdown);
}

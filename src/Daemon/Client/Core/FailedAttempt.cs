using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client.Core;

/// <summary>What has ended an attempt of an RPC.</summary>
internal enum AttemptEnd
{
    /// <summary>The server's reply, or the connection's failure.</summary>
    Response,

    /// <summary>The client agent has left the server for a better one.</summary>
    Moved,

    /// <summary><c>rpc_client_timeout</c>.</summary>
    TimedOut,

    CallerLeft,
}

/// <summary>What follows a failed attempt.</summary>
internal enum NextStep
{
    Fail,

    /// <summary>Send the RPC again, whatever the hold timeout and the rate limit, so that silence alone causes no error.</summary>
    Move,

    /// <summary>Retry immediately, unless the hold timeout has passed.</summary>
    Retry,

    /// <summary>Retry after a backoff, unless the hold timeout has passed.</summary>
    BackOff,
}

/// <summary>A failed attempt of a client agent's RPC, and the rules for its consequences.</summary>
internal readonly record struct FailedAttempt(AttemptEnd End, RpcOutcome Outcome, string Error)
{
    /// <summary>Whether the RPC may run twice, as a read may.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Whether the RPC is a write that the servers apply at most once.</summary>
    public bool HasWriteId { get; init; }

    public bool IsBlocking { get; init; }

    /// <inheritdoc cref="QueryRequest.IsUrgent"/>
    public bool IsUrgent { get; init; }

    public bool IsFirst { get; init; }

    /// <summary>Whether the attempt took longer than a server holds an RPC without a leader, so that a query must have blocked.</summary>
    public bool OutlastedHold { get; init; }

    /// <summary>Whether the server had announced its stop.</summary>
    public bool IsPlannedStop { get; init; }

    /// <summary>Whether the RPC has now been <see cref="IsUndelivered">undelivered</see> once for each server.</summary>
    public bool HasTriedAllServers { get; init; }

    /// <summary>Whether the next attempt would go to another server.</summary>
    public bool HasOtherServer { get; init; }

    /// <summary>Whether the server is to blame. A denial, an invalid request or a caller that has left says nothing about it.</summary>
    public bool IsServerFailure => End == AttemptEnd.TimedOut || (End == AttemptEnd.Response && RetryRule.IsServerFailure(Outcome, Error));

    /// <summary>Whether the RPC did not reach its server, or that server could not forward it. Another server may have a route.</summary>
    public bool IsUndelivered => Outcome == RpcOutcome.NotSent || (Outcome == RpcOutcome.Rejected && RetryRule.IsUnforwarded(Error));

    /// <summary>Whether the attempt was ended without a failure of the cluster, so that even a lock holder need not learn of it.</summary>
    public bool IsOrderly => End == AttemptEnd.Moved || IsPlannedStop || RetryRule.IsLeaderRejection(Error);

    /// <summary>Whether a blocking query has spent the attempt waiting for a change, and continues with the rest of its wait.</summary>
    public bool ResumesWait => IsOrderly || HasLostLeader || RetryRule.IsInterrupted(Outcome, Error);

    /// <summary>A query that was blocking gets a second hold timeout, because an election can take longer than one.</summary>
    private bool HasLostLeader => IsRepeatable && IsBlocking && OutlastedHold && RetryRule.IsServerSpecific(Error);

    private bool MayRetry => RetryRule.AllowsInDatacenter(Outcome, IsRepeatable, Error) || RpcErrors.IsRetryElsewhere(Error)
        || (HasWriteId && RetryRule.AllowsWithId(Outcome, Error)) || (IsRepeatable && RetryRule.IsLeaderRejection(Error)) || HasLostLeader;

    /// <summary>Whether the first retry is immediate, as when a server stops. Blocking queries fail together, so they back off.</summary>
    private bool SkipsFirstBackoff =>
        IsUrgent || (!IsBlocking && HasOtherServer && (RetryRule.IsServerSpecific(Error) || RetryRule.IsLeaderRejection(Error)));

    public NextStep Decide() => this switch
    {
        { End: AttemptEnd.Moved } => NextStep.Move,
        { End: AttemptEnd.TimedOut or AttemptEnd.CallerLeft } => NextStep.Fail,
        { Outcome: RpcOutcome.Rejected, IsUndelivered: true, HasTriedAllServers: false } => NextStep.Retry,
        { MayRetry: false } => NextStep.Fail,
        { Outcome: RpcOutcome.NotSent, HasTriedAllServers: false } => NextStep.Retry,
        { Outcome: RpcOutcome.NotSent } => IsUrgent ? NextStep.Fail : NextStep.BackOff,
        _ => IsFirst && SkipsFirstBackoff ? NextStep.Retry : NextStep.BackOff,
    };
}

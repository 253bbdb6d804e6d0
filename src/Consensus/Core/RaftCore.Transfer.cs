namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Leadership transfer. The leader stops appending, waits until a successor has the whole log and that log is committed, and then sends
/// TimeoutNow. The wait and the successor's election each get one election timeout. A successor that declines, as a stopping server does,
/// is replaced by another within the time of the wait.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>The successor; null until one is chosen.</summary>
    private string? _transferTo;
    private bool _isSuccessorNamed;
    private bool _timeoutNowSent;
    private TimeSpan _transferSince;
    private TimeSpan _transferUntil;

    /// <summary>True during a leadership transfer, when no entries are appended.</summary>
    public bool IsTransferring { get; private set; }

    /// <summary>
    /// The error from the last transfer, or null. Relevant if the transfer has ended and this server is still the leader.
    /// </summary>
    public string? TransferError { get; private set; }

    /// <summary>
    /// Starts a leadership transfer to the given server, or to the first voter that responds and has the whole log. The transfer ends when
    /// this server loses leadership, or fails with <see cref="TransferError"/>.
    /// </summary>
    /// <returns>Null if the transfer started, otherwise the error message.</returns>
    public string? TransferLeadership(TimeSpan now, string? serverId)
    {
        if (Role != RaftRole.Leader) return RaftErrors.NotLeader;
        if (IsTransferring) return RaftErrors.TransferInProgress;
        if (serverId == _settings.ServerId) return "cannot transfer leadership to itself";
        Peer? target = serverId is null ? _peers.Find(static peer => peer is { IsVoter: true, HeartbeatFailures: 0 }) : FindPeer(serverId);
        if (target is null) return serverId is null ? "cannot find peer" : $"cannot find replication state for {serverId}";
        if (!target.IsVoter) return RaftErrors.NotVoter;
        BeginTransfer(now, serverId);
        return null;
    }

    /// <summary>Handles a TimeoutNow request: the leader is transferring leadership to this server.</summary>
    public void OnTimeoutNow(TimeSpan now, TimeoutNowRequest request, object token)
    {
        bool accepts = Role is not (RaftRole.Leader or RaftRole.Shutdown) && _install is null && !_declinesLeadership
            && MayCampaign && !IsDiskStalled(now) && IsUpToDate(LastIndex, LastTerm);
        _output.Replies.Add(new PeerReply(token, new TimeoutNowResponse(0) { IsDeclined = !accepts && Role != RaftRole.Leader }));
        if (!accepts) return;
        RecordTransfer(now);
        Campaign(now, transfer: true);
    }

    private void BeginTransfer(TimeSpan now, string? serverId)
    {
        (IsTransferring, TransferError) = (true, null);
        (_transferTo, _isSuccessorNamed, _timeoutNowSent) = (serverId, serverId is not null, false);
        (_transferSince, _transferUntil) = (now, now + _settings.Timings.Election);
        foreach (Peer peer in _peers) (peer.IdleAt, peer.HasFailedTransfer) = (now, false);
    }

    private void OnTimeoutNowFailed(TimeSpan now, Peer successor)
    {
        successor.HasFailedTransfer = true;
        TimeSpan waitEnd = _transferSince + _settings.Timings.Election;
        bool hasOther = _peers.Exists(static peer => peer is { IsVoter: true, HeartbeatFailures: 0, HasFailedTransfer: false });
        if (hasOther && !_isSuccessorNamed && now < waitEnd) (_transferTo, _timeoutNowSent, _transferUntil) = (null, false, waitEnd);
        else FailTransfer(now, $"failed to make TimeoutNow RPC to {successor.Server.Id}");
    }

    /// <summary>Requires a reply from after the start of the transfer, because a voter that has just failed still looks current.</summary>
    private string? FindSuccessor()
    {
        foreach (Peer peer in _peers)
        {
            bool isCurrent = peer.MatchIndex >= LastIndex && peer.LastContact >= _transferSince;
            if (isCurrent && peer is { IsVoter: true, Pipelining: true, HasFailedTransfer: false }) return peer.Server.Id;
        }

        return null;
    }

    private void AdvanceTransfer(TimeSpan now)
    {
        if (!IsTransferring || _timeoutNowSent) return;
        _transferTo ??= FindSuccessor();
        if (_transferTo is null || FindPeer(_transferTo) is not { } target || target.MatchIndex < LastIndex) return;
        // Proposals that are not committed when this server steps down fail with an unknown outcome.
        if (CommitIndex < LastIndex && now < _transferUntil && !IsStalledAlone(now)) return;
        _timeoutNowSent = true;
        _transferUntil = now + _settings.Timings.Election;
        _output.Requests.Add(new PeerRequest(target.Server, new TimeoutNowRequest(Term)));
    }

    private void FailTransfer(TimeSpan now, string error)
    {
        EndTransfer();
        RestartLease(now);
        TransferError = error;
        // The other voters can replace a stalled leader in an ordinary election.
        if (IsStalledAlone(now)) BecomeFollower(now, Term);
    }

    private void EndTransfer() => (IsTransferring, _transferTo) = (false, null);

    private void TickTransfer(TimeSpan now)
    {
        AdvanceTransfer(now);
        if (IsTransferring && now >= _transferUntil) FailTransfer(now, "leadership transfer timeout");
    }
}

namespace Consul.Fast.Consensus.Core;

/// <summary>Leadership transfer, on request or when the local disk stalls.</summary>
internal sealed partial class RaftCore
{
    /// <summary>Disk stalls shorter than this never trigger a transfer, however short the timeouts are.</summary>
    private static readonly TimeSpan StallFloor = TimeSpan.FromMilliseconds(500);

    private string? _transferTo;
    private bool _timeoutNowSent;
    private TimeSpan _transferUntil;

    /// <summary>True during a leadership transfer, when no entries are appended.</summary>
    public bool IsTransferring => _transferTo is not null;

    /// <summary>
    /// The error from the last transfer, or null. Relevant if the transfer has ended and this server is still the leader.
    /// </summary>
    public string? TransferError { get; private set; }

    private TimeSpan StallLimit => _settings.Timings.Election > StallFloor ? _settings.Timings.Election : StallFloor;

    /// <summary>
    /// Starts a leadership transfer to the given server, or to the most up-to-date voter. The transfer ends when this server loses
    /// leadership, or fails with <see cref="TransferError"/> after an election timeout.
    /// </summary>
    /// <returns>Null if the transfer started, otherwise the error message.</returns>
    public string? TransferLeadership(TimeSpan now, string? serverId)
    {
        if (Role != RaftRole.Leader) return RaftErrors.NotLeader;
        if (IsTransferring) return RaftErrors.TransferInProgress;
        if (serverId == _settings.ServerId) return "cannot transfer leadership to itself";
        Peer? target = serverId is null ? MostUpToDate() : FindPeer(serverId);
        if (target is null) return serverId is null ? "cannot find peer" : $"cannot find replication state for {serverId}";
        if (!target.IsVoter) return RaftErrors.NotVoter;
        _transferTo = target.Server.Id;
        _timeoutNowSent = false;
        _transferUntil = now + _settings.Timings.Election;
        TransferError = null;
        return null;
    }

    /// <summary>Handles a TimeoutNow request: the leader is transferring leadership to this server.</summary>
    public void OnTimeoutNow(TimeSpan now, TimeoutNowRequest request, object token)
    {
        _output.Replies.Add(new PeerReply(token, new TimeoutNowResponse(0)));
        if (Role is RaftRole.Leader or RaftRole.Shutdown || _install is not null) return;
        if (MayCampaign && !IsDiskStalled(now) && IsUpToDate(LastIndex, LastTerm)) Campaign(now, transfer: true);
    }

    /// <summary>Returns true if a write has been in flight for so long that operations that need the disk should not be started.</summary>
    private bool IsDiskStalled(TimeSpan now) => _log.OldestWriteDue is { } since && now - since >= StallLimit / 2;

    private Peer? MostUpToDate()
    {
        Peer? best = null;
        foreach (Peer peer in _peers)
        {
            if (!peer.IsVoter) continue;
            if (best is null || (peer.MatchIndex, peer.LastContact).CompareTo((best.MatchIndex, best.LastContact)) > 0) best = peer;
        }

        return best;
    }

    /// <summary>Sends TimeoutNow to the target as soon as it has caught up.</summary>
    private void AdvanceTransfer()
    {
        if (_transferTo is null || _timeoutNowSent || FindPeer(_transferTo) is not { } target || target.MatchIndex < LastIndex) return;
        _timeoutNowSent = true;
        _output.Requests.Add(new PeerRequest(target.Server, new TimeoutNowRequest(Term)));
    }

    private void FailTransfer(TimeSpan now, string error)
    {
        EndTransfer();
        TransferError = error;
        // A leader with a stalled disk is no better than no leader.
        if (MustHandOver(now)) BecomeFollower(now, Term);
    }

    private void EndTransfer() => _transferTo = null;

    /// <summary>Returns true if a disk write has stalled and another voter could be the leader.</summary>
    private bool MustHandOver(TimeSpan now) => !IsSoleVoter && _log.OldestWriteDue is { } since && now - since >= StallLimit;

    private TimeSpan? NextTransferDeadline()
    {
        if (IsTransferring) return _transferUntil;
        return IsSoleVoter || _log.OldestWriteDue is not { } since ? null : since + StallLimit;
    }

    private void TickTransfer(TimeSpan now)
    {
        if (IsTransferring)
        {
            if (now >= _transferUntil) FailTransfer(now, "leadership transfer timeout");
            return;
        }

        if (!MustHandOver(now)) return;
        Notice(RaftNoticeKind.DiskHangs);
        if (TransferLeadership(now, null) is { } error) FailTransfer(now, error);
    }
}

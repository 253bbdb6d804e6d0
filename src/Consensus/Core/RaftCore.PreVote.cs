namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Pre-vote: a server increments its term only if a quorum would vote for it, so that a partitioned or restarted server does not depose a
/// leader that the others still follow.
/// </summary>
internal sealed partial class RaftCore
{
    private static readonly TimeSpan s_earlyCampaignDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_earlyPreVoteInterval = TimeSpan.FromMilliseconds(150);

    private readonly Ballot _preVotes = new();
    private ulong _preVoteTerm;
    private bool _firstPreVote;
    private string _lastLeader = "";

    /// <summary>Until this time, pre-votes are retried at the short interval of <see cref="RaftCoreSettings.CampaignsEarly"/>.</summary>
    private TimeSpan _earlyUntil;

    public void OnPreVoteRequest(TimeSpan now, PreVoteRequest request, object token)
    {
        ClearBackoff(now, request.Candidate);
        CompareWithCandidate(now, request.Candidate, request.LastLogIndex, request.LastLogTerm);
        Reply(token, new PreVoteResponse(Term, WouldVote(now, request), IsUnprovenFor(request.LastLogTerm)));
    }

    public void OnPreVoteResponse(TimeSpan now, string peerId, PreVoteRequest request, PreVoteResponse response)
    {
        if (Role is RaftRole.Shutdown or RaftRole.Leader) return;
        if (!response.Granted && response.Term > Term)
        {
            // This term already exists, so an election must use a higher term.
            BecomeFollower(now, response.Term);
            return;
        }

        if (_preVoteTerm == 0 || request.Term != _preVoteTerm || !IsVoter(peerId)) return;
        Record(_preVotes, peerId, response.Granted, response.IsUnproven);
        if (_preVotes.IsWon(Latest.Configuration)) Campaign(now, transfer: false);
    }

    /// <summary>
    /// Sends pre-vote requests to the other voters. Retries quickly while there is no leader, because a pre-vote has no side effects.
    /// </summary>
    private void BeginPreVote(TimeSpan now)
    {
        _firstPreVote = _preVoteTerm == 0;
        if (_firstPreVote && Role == RaftRole.Follower) Notice(RaftNoticeKind.HeartbeatTimeout, _lastLeader);
        if (!_firstPreVote) ReportAwaitedVoters(_preVotes);
        _preVoteTerm = Term + 1;
        _preVotes.Clear();
        _preVotes.Add(_settings.ServerId, isGranted: true, HardState.IsUnproven);
        _timer = now + _random.Spread(_settings.Timings.Heartbeat / 4);
        if (now < _earlyUntil) AdvanceTimerTo(now + s_earlyPreVoteInterval);
        PreVoteRequest request = new(_preVoteTerm, _settings.ServerAddress, LastIndex, LastTerm);
        foreach (RaftServer server in Latest.Configuration.Servers)
        {
            if (server.Suffrage != Suffrage.Voter || server.Id == _settings.ServerId) continue;
            _output.Requests.Add(new PeerRequest(server, request));
        }
    }

    private void EndPreVote() => _preVoteTerm = 0;

    /// <summary>The other voters are about to start. If they take longer than a heartbeat timeout, the usual interval applies.</summary>
    private void ArmEarlyCampaign(TimeSpan now)
    {
        _earlyUntil = now + _settings.Timings.Heartbeat;
        AdvanceTimerTo(now + s_earlyCampaignDelay);
    }

    private void AdvanceTimerTo(TimeSpan deadline)
    {
        if (deadline < _timer) _timer = deadline;
    }

    /// <summary>Returns whether the candidate would get this server's vote. Has no side effects.</summary>
    private bool WouldVote(TimeSpan now, PreVoteRequest request)
    {
        if (Role == RaftRole.Shutdown || HearsLeader(now, request.Candidate) || request.Term < Term) return false;
        // A vote that cannot be persisted would not help.
        if (IsDiskStalled(now)) return false;
        HardState state = _log.HardState;
        // A vote is recorded by address, and a candidate that received it would be asking for a later term by now. So this is another
        // server at that address, which would get the same vote again.
        bool voted = state.VoteTerm == request.Term && state.VotedFor.Length > 0;
        if (voted || !IsUpToDate(request.LastLogIndex, request.LastLogTerm)) return false;
        // If two servers pre-vote concurrently, only one may become a candidate; otherwise both would vote for themselves.
        bool tie = _firstPreVote && _preVoteTerm == request.Term && LastIndex == request.LastLogIndex && LastTerm == request.LastLogTerm;
        return !tie || string.CompareOrdinal(request.Candidate, _settings.ServerAddress) < 0;
    }

    /// <summary>
    /// Returns true if a leader other than the candidate is known and made contact within the heartbeat timeout. On the leader itself, the
    /// lease applies instead.
    /// </summary>
    private bool HearsLeader(TimeSpan now, string candidate)
    {
        if (Leader.Length == 0 || Leader == candidate) return false;
        return Role == RaftRole.Leader || (LastContact is { } contact && now - contact < _settings.Timings.Heartbeat);
    }

    /// <summary>
    /// Returns true if a log with this last entry contains everything that may be committed, as far as this server knows.
    /// </summary>
    private bool IsUpToDate(ulong lastIndex, ulong lastTerm)
    {
        (ulong Term, ulong Index) own = (LastTerm, LastIndex);
        if (_forgotten.CompareTo(own) > 0) own = _forgotten;
        return (lastTerm, lastIndex).CompareTo(own) >= 0;
    }

    /// <summary>
    /// Clears the backoff for a follower that requests a vote from its leader, which shows that the follower has lost contact.
    /// </summary>
    private void ClearBackoff(TimeSpan now, string candidate)
    {
        if (Role != RaftRole.Leader) return;
        foreach (Peer peer in _peers)
        {
            if (peer.Server.Address == candidate) peer.Wake(now);
        }
    }
}

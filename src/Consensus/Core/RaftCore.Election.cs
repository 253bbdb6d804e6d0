namespace Consul.Fast.Consensus.Core;

/// <summary>Follower timeouts, elections and voting.</summary>
internal sealed partial class RaftCore
{
    private readonly Ballot _votes = new();
    private bool _transferCandidacy;
    private bool _declinesLeadership;

    /// <summary>Whether a candidate's log was behind this server's, which may therefore be the only one that can lead.</summary>
    private bool _isNeededAsLeader;

    private bool MayCampaign => !_settings.IsReadReplica && IsVoter(_settings.ServerId);

    /// <summary>
    /// Makes a server that is about to stop decline transfers, and start an election only if no other voter may be able to win one. The
    /// server still votes.
    /// </summary>
    public void DeclineLeadership() => _declinesLeadership = true;

    /// <summary>Handles a RequestVote request.</summary>
    /// <param name="token">An opaque value that is returned with the reply.</param>
    public void OnVoteRequest(TimeSpan now, VoteRequest request, object token)
    {
        ClearBackoff(now, request.Candidate);
        bool leaderKnown = !request.LeadershipTransfer && HearsLeader(now, request.Candidate);
        if (leaderKnown || request.Term < Term)
        {
            // While a leader is known, ignore the candidate's term: a partitioned server must not disrupt the cluster.
            Reply(token, new VoteResponse(Term, Granted: false));
            return;
        }

        if (request.LeadershipTransfer) RecordTransfer(now);
        if (request.Term > Term) BecomeFollower(now, request.Term);
        CompareWithCandidate(now, request.Candidate, request.LastLogIndex, request.LastLogTerm);
        Reply(token, new VoteResponse(Term, TryVote(now, request), IsUnprovenFor(request.LastLogTerm)));
    }

    public void OnVoteResponse(TimeSpan now, string peerId, VoteRequest request, VoteResponse response)
    {
        if (Role == RaftRole.Shutdown) return;
        if (response.Term > Term)
        {
            BecomeFollower(now, response.Term);
            return;
        }

        if (Role != RaftRole.Candidate || request.Term != Term || !IsVoter(peerId)) return;
        Record(_votes, peerId, response.Granted, response.IsUnproven);
        CountVotes(now);
    }

    /// <summary>
    /// Returns whether this server's vote for another server is unproven. In a new cluster, servers without data have lost none, and must
    /// be able to elect the server with the initial state while a further server is down.
    /// </summary>
    private bool IsUnprovenFor(ulong candidateLastTerm) => HardState.IsUnproven && candidateLastTerm != _settings.InitialTerm;

    /// <summary>
    /// Records a reply. An unproven candidate with only the initial state has received it from a leader, so its cluster is not new, and it
    /// must not benefit from the exception of <see cref="IsUnprovenFor"/>.
    /// </summary>
    private void Record(Ballot ballot, string voter, bool isGranted, bool isUnproven) =>
        ballot.Add(voter, isGranted, isUnproven || (HardState.IsUnproven && LastTerm == _settings.InitialTerm));

    /// <summary>Ends the abstention of a stopping server whose log is ahead of a candidate's. Its own timeout has already passed.</summary>
    private void CompareWithCandidate(TimeSpan now, string candidate, ulong lastIndex, ulong lastTerm)
    {
        if (!_declinesLeadership || _isNeededAsLeader || HearsLeader(now, candidate) || IsUpToDate(lastIndex, lastTerm)) return;
        (_isNeededAsLeader, _timer) = (true, now);
    }

    private bool TryVote(TimeSpan now, VoteRequest request)
    {
        // A repeated request is checked too: a former leader that has lost its data may stand in the same term again.
        if (!IsUpToDate(request.LastLogIndex, request.LastLogTerm)) return false;
        HardState state = _log.HardState;
        if (state.VoteTerm == request.Term && state.VotedFor.Length > 0) return state.VotedFor == request.Candidate;
        _log.SetHardState(state with { VoteTerm = request.Term, VotedFor = request.Candidate });
        LastContact = now;
        return true;
    }

    /// <summary>Arms the heartbeat timeout, at one to two times the configured value after the last contact with the leader.</summary>
    private void ArmFollowerTimer(TimeSpan now)
    {
        TimeSpan since = LastContact is { } contact && now - contact < _settings.Timings.Heartbeat ? contact : now;
        _timer = IsSoleVoter ? now + WriteRetryInterval : since + _random.Spread(_settings.Timings.Heartbeat);
    }

    private void OnFollowerTimeout(TimeSpan now)
    {
        ArmFollowerTimer(now);
        bool lastContact = LastContact is { } contact && now - contact < _settings.Timings.Heartbeat;
        if (lastContact && !IsSoleVoter) return;
        if (Leader.Length > 0) _lastLeader = Leader;
        Leader = "";
        // Without a leader, the snapshot install ends soon. Until then, the state does not match this log.
        if (_install is not null) _output.CancelInstall = true;
        else StandUnlessStalled(now);
    }

    /// <summary>
    /// Starts a pre-vote or an election. A server with a stalled disk does not, because it could not persist its own vote.
    /// </summary>
    private void StandUnlessStalled(TimeSpan now)
    {
        if (!MayCampaign) return;
        bool abstains = now < _abstainUntil || (_declinesLeadership && !_isNeededAsLeader);
        if (IsSoleVoter) Campaign(now, transfer: false);
        else if (!abstains && !IsDiskStalled(now) && IsUpToDate(LastIndex, LastTerm)) BeginPreVote(now);
    }

    private void OnCandidateTimeout(TimeSpan now)
    {
        _timer = now + _random.Spread(_settings.Timings.Election);
        if (_preVoteTerm == 0)
        {
            Notice(RaftNoticeKind.ElectionTimeout);
            ReportAwaitedVoters(_votes);
        }

        StandUnlessStalled(now);
    }

    private void ReportAwaitedVoters(Ballot ballot)
    {
        if (ballot.ListAwaited(Latest.Configuration) is { Length: > 0 } awaited)
            Notice(RaftNoticeKind.ElectionBlocked, string.Join(", ", awaited.Select(static server => $"{server.Address} ({server.Id})")));
    }

    /// <param name="transfer">True if the current leader requested the election to transfer leadership.</param>
    private void Campaign(TimeSpan now, bool transfer)
    {
        EndPreVote();
        ChangeRole(RaftRole.Candidate);
        _votes.Clear();
        _transferCandidacy = transfer;
        ulong term = Term + 1;
        _log.SetHardState(HardState with { Term = term, VoteTerm = term, VotedFor = _settings.ServerAddress });
        _timer = now + _random.Spread(_settings.Timings.Election);
        _stateGates.Enqueue(CandidacyGate());
    }

    private Gate CandidacyGate() => new(_log.HardStateWrite, GateKind.Candidacy, Term, 0, null, null);

    private void RequestVotes(TimeSpan now)
    {
        VoteRequest request = new(Term, _settings.ServerAddress, LastIndex, LastTerm, _transferCandidacy);
        foreach (RaftServer server in Latest.Configuration.Servers)
        {
            if (server.Suffrage != Suffrage.Voter) continue;
            if (server.Id == _settings.ServerId) _votes.Add(server.Id, isGranted: true, HardState.IsUnproven);
            else _output.Requests.Add(new PeerRequest(server, request));
        }

        CountVotes(now);
    }

    private void CountVotes(TimeSpan now)
    {
        if (!_votes.IsWon(Latest.Configuration)) return;
        Notice(RaftNoticeKind.ElectionWon, number: (ulong)_votes.Grants);
        BecomeLeader(now);
    }

    private bool IsQuorum(int votes) => votes >= (ConfigurationRules.CountVoters(Latest.Configuration) / 2) + 1;
}

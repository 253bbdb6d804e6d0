namespace Consul.Fast.Consensus.Core;

/// <summary>Replication, heartbeats and the leader lease.</summary>
internal sealed partial class RaftCore
{
    private static readonly TimeSpan LeaseRecheckFloor = TimeSpan.FromMilliseconds(10);

    /// <summary>Maximum bytes of entries in one request; a single entry may be larger.</summary>
    private const int MaxRequestBytes = 1 << 20;

    /// <summary>
    /// The assumed size of a request whose entries are read from disk at send time. Large, so that few such requests are in flight.
    /// </summary>
    private const int UnreadSize = 2 << 20;

    /// <summary>Removed servers that still need the entry that removes them.</summary>
    private readonly List<Peer> _departing = [];

    private AppendRequest? _shared;
    private TimeSpan _leaseAt;

    /// <summary>The end of the time that followers get to respond after this process was paused.</summary>
    private TimeSpan _pauseGraceUntil;

    public void OnAppendResponse(TimeSpan now, string peerId, AppendRequest request, AppendResponse response)
    {
        if (Role != RaftRole.Leader || request.Term != Term || FindPeer(peerId) is not { } peer) return;
        if (response.Term > Term)
        {
            BecomeFollower(now, response.Term);
            return;
        }

        peer.Contact(request.SentAt);
        if (response.Success) ExtendLease(peer, request.SentAt);
        if (request.Heartbeat) OnHeartbeatResponse(now, peer, request, response);
        else OnEntriesResponse(now, peer, request, response);
    }

    public void OnSnapshotResponse(TimeSpan now, string peerId, InstallSnapshotRequest request, InstallSnapshotResponse response)
    {
        if (Role != RaftRole.Leader || request.Term != Term || FindPeer(peerId) is not { } peer) return;
        peer.SnapshotInflight = false;
        if (response.Term > Term)
        {
            BecomeFollower(now, response.Term);
            return;
        }

        if (!response.Success)
        {
            peer.CatchUp = null;
            peer.Fail(now, request.SentAt);
            return;
        }

        peer.Contact(now);
        peer.Recover();
        peer.NeedsSnapshot = false;
        peer.ProbeStep = 1;
        peer.MatchIndex = Math.Max(peer.MatchIndex, request.LastLogIndex);
        peer.NextIndex = Math.Max(peer.NextIndex, request.LastLogIndex + 1);
        AdvanceCommit(now);
    }

    /// <summary>
    /// Reports how long after <see cref="NextDeadline"/> a tick runs; call it before that tick. A leader that was paused, for example by
    /// the GC, could send no heartbeats, so it lets its followers respond to new ones before it checks its lease strictly again.
    /// </summary>
    public void OnTickDelayed(TimeSpan now, TimeSpan delay)
    {
        if (delay > _settings.Timings.Heartbeat / 10) _pauseGraceUntil = now + (_settings.Timings.LeaderLease / 2);
    }

    /// <summary>Handles a request that got no reply.</summary>
    public void OnRequestFailed(TimeSpan now, string peerId, RaftRequest request)
    {
        if (Role != RaftRole.Leader || request.Term != Term || FindPeer(peerId) is not { } peer) return;
        switch (request)
        {
            case AppendRequest { Heartbeat: true }:
                peer.HeartbeatInflight = false;
                peer.HeartbeatFailures++;
                peer.HeartbeatAt = now + HeartbeatInterval(peer.HeartbeatFailures);
                break;
            case AppendRequest append:
                peer.End(append);
                peer.NextIndex = Math.Max(peer.MatchIndex + 1, Math.Min(peer.NextIndex, append.PrevIndex + 1));
                peer.Fail(now, append.SentAt);
                break;
            case InstallSnapshotRequest snapshot:
                peer.SnapshotInflight = false;
                peer.CatchUp = null;
                peer.Fail(now, snapshot.SentAt);
                break;
            case TimeoutNowRequest when _transferTo == peerId:
                OnTimeoutNowFailed(now, peer);
                break;
        }
    }

    /// <summary>Returns the heartbeat backoff, capped so that a returning server hears from the leader before it times out.</summary>
    private TimeSpan HeartbeatInterval(int failures)
    {
        TimeSpan longest = _settings.Timings.Heartbeat / 2;
        TimeSpan delay = Peer.Backoff(failures);
        return delay < longest ? delay : longest;
    }

    private void OnHeartbeatResponse(TimeSpan now, Peer peer, AppendRequest request, AppendResponse response)
    {
        peer.EndHeartbeat(now, response.LastLog);
        if (response.Success) OnRoundConfirmed(now, peer, request.Round);
        else if (IsVerifying) BecomeFollower(now, Term);
    }

    private void OnEntriesResponse(TimeSpan now, Peer peer, AppendRequest request, AppendResponse response)
    {
        peer.End(request);
        peer.ResetDelivery(now);
        if (response.Success)
        {
            peer.Recover();
            peer.ProbeStep = 1;
            peer.NeedsSnapshot = false;
            peer.MatchIndex = Math.Max(peer.MatchIndex, request.LastIndex);
            peer.NextIndex = Math.Max(peer.NextIndex, request.LastIndex + 1);
            peer.Pipelining = true;
            if (peer.MatchIndex >= request.LeaderCommit) peer.CatchUp = null;
            AdvanceCommit(now);
            return;
        }

        peer.Pipelining = false;
        // A peer that has lost its disk must not count toward the commit of entries that it acknowledged before.
        peer.MatchIndex = Math.Min(peer.MatchIndex, response.LastLog);
        // Later requests in a broken pipeline are rejected too; only the first rejection carries new information.
        if (request.PrevIndex == 0)
        {
            peer.NeedsSnapshot = true;
            _output.WantSnapshot |= SnapshotIndex == 0;
        }
        else if (request.PrevIndex < peer.NextIndex) peer.NextIndex = FindEarlier(peer, request.PrevIndex, response) + 1;

        if (response.NoRetryBackoff && request.PrevIndex > 0) peer.Recover();
        else peer.Fail(now, request.SentAt);
    }

    /// <summary>
    /// Returns the next index to probe for a matching entry when the logs differ at <paramref name="index"/>: the peer's last index, or
    /// twice the previous step back, stopping at every term boundary and at the oldest entry. This repairs a log that diverged by thousands
    /// of entries in a few steps. Stepping back further could overshoot the entries that a peer retains before its snapshot.
    /// </summary>
    private ulong FindEarlier(Peer peer, ulong index, AppendResponse response)
    {
        if (response.LastLog < index) return response.LastLog;
        if (!response.NoRetryBackoff) return index - 1;
        ulong earlier = index - Math.Min(index, peer.ProbeStep);
        peer.ProbeStep *= 2;
        ulong border = _log.SpanStart(index);
        if (border > 0 && border <= index) earlier = Math.Max(earlier, border - 1);
        ulong oldest = FirstIndex == SnapshotIndex + 1 ? SnapshotIndex : FirstIndex;
        return index > oldest ? Math.Max(earlier, oldest) : earlier;
    }

    private TimeSpan? NextLeaderDeadline()
    {
        if (_peers.Count == 0) return null;
        TimeSpan? next = IsSoleVoter ? null : _leaseAt;
        if (IsTransferring) next = Earlier(next, _transferUntil);
        ulong last = Sendable;
        foreach (Peer peer in _peers)
        {
            if (!peer.HeartbeatInflight) next = Earlier(next, peer.HeartbeatAt);
            if (peer.SnapshotInflight) continue;
            if (IsDue(peer, last)) next = Earlier(next, peer.PausedUntil);
            else if (peer.Inflight == 0) next = Earlier(next, peer.IdleAt > peer.PausedUntil ? peer.IdleAt : peer.PausedUntil);
        }

        return next;
    }

    private void TickLeader(TimeSpan now)
    {
        foreach (Peer peer in _peers)
        {
            if (!peer.HeartbeatInflight && now >= peer.HeartbeatAt) SendHeartbeat(now, peer);
        }

        if (!IsSoleVoter && _peers.Count > 0 && now >= _leaseAt) CheckLease(now);
        if (Role == RaftRole.Leader) TickTransfer(now);
        if (Role == RaftRole.Leader) CheckHealth(now);
    }

    private void CheckLease(TimeSpan now)
    {
        // No follower votes for another server within a heartbeat timeout of its last contact, so the grace cannot yield two leaders.
        TimeSpan limit = now < _pauseGraceUntil ? _settings.Timings.Heartbeat : _settings.Timings.LeaderLease;
        int voters = ConfigurationRules.CountVoters(Latest.Configuration);
        int contacted = IsVoter(_settings.ServerId) ? 1 : 0;
        TimeSpan oldest = TimeSpan.Zero;
        foreach (Peer peer in _peers)
        {
            TimeSpan age = now - peer.LastContact;
            if (!peer.IsVoter || age > limit) continue;
            contacted++;
            if (age > oldest) oldest = age;
        }

        if (contacted < (voters / 2) + 1)
        {
            Notice(RaftNoticeKind.QuorumLost);
            BecomeFollower(now, Term);
            return;
        }

        TimeSpan wait = _settings.Timings.LeaderLease - oldest;
        _leaseAt = now + (wait > LeaseRecheckFloor ? wait : LeaseRecheckFloor);
    }

    /// <summary>
    /// The newest index that may be sent. Entries are sent in parallel with the local write, but a configuration is sent only once it is
    /// durable locally. Otherwise, after a crash, the only server that has it may be one that it strips of its vote, and that server would
    /// block the other candidates while never becoming a candidate itself.
    /// </summary>
    private ulong Sendable => Latest.Index > DurableIndex ? Math.Min(LastIndex, Latest.Index - 1) : LastIndex;

    private void Replicate(TimeSpan now)
    {
        _shared = null;
        ulong last = Sendable;
        TimeSpan idleUntil = GetIdleHorizon(now);
        foreach (Peer peer in _peers)
        {
            if (peer.SnapshotInflight || now < peer.PausedUntil) continue;
            bool sent = false;
            while (IsDue(peer, last))
            {
                SendEntries(now, peer, last);
                sent = true;
            }

            if (!sent && peer.Inflight == 0 && idleUntil >= peer.IdleAt) SendEntries(now, peer, last);
        }

        if (_departing.Count > 0 && DurableIndex >= Latest.Index) Dismiss(now);
    }

    /// <summary>
    /// Returns the time up to which idle peers get their empty request now. If one is due, those that are due soon join it, so that all
    /// share one timer.
    /// </summary>
    private TimeSpan GetIdleHorizon(TimeSpan now)
    {
        foreach (Peer peer in _peers)
        {
            if (peer is { Inflight: 0, SnapshotInflight: false } && now >= peer.IdleAt && now >= peer.PausedUntil)
                return now + _settings.Timings.Commit;
        }

        return now;
    }

    /// <summary>Makes a final attempt to send removed servers the entry that removes them. They receive no later entries.</summary>
    private void Dismiss(TimeSpan now)
    {
        _shared = null;
        foreach (Peer peer in _departing)
        {
            if (!peer.IsWindowFull) SendEntries(now, peer, Latest.Index);
        }

        _departing.Clear();
    }

    /// <param name="last">Newest entry that may be sent.</param>
    private bool IsDue(Peer peer, ulong last)
    {
        if (peer.NextIndex > last || peer.IsWindowFull || peer.SnapshotInflight) return false;
        if (peer.Inflight < Peer.MaxInflightUnfilled) return true;
        int available = (int)Math.Min((ulong)_settings.MaxAppendEntries, last - peer.NextIndex + 1);
        return available == _settings.MaxAppendEntries || CountCached(peer.NextIndex, available, out _) < available;
    }

    /// <summary>Sends the next entries (none if the peer is up to date), or the snapshot if the entries have been compacted.</summary>
    /// <param name="last">Newest entry that may be sent.</param>
    private void SendEntries(TimeSpan now, Peer peer, ulong last)
    {
        ulong prev = peer.NextIndex - 1;
        ulong prevTerm = 0;
        bool needsSnapshot = peer.NeedsSnapshot && SnapshotIndex > 0;
        if (needsSnapshot || peer.NextIndex < FirstIndex || (prev > 0 && !TryGetPreviousTerm(peer, prev, out prevTerm)))
        {
            SendSnapshot(now, peer);
            return;
        }

        AppendRequest request = EntriesAfter(now, prev, prevTerm, last);
        peer.Begin(request);
        peer.IdleAt = now + (2 * _settings.Timings.Commit);
        if (peer.Pipelining) peer.NextIndex += (ulong)request.Count;
        _output.Requests.Add(new PeerRequest(peer.Server, request));
    }

    private void SendSnapshot(TimeSpan now, Peer peer)
    {
        peer.BeginSnapshot(new CatchUpStart(SnapshotIndex, SnapshotTerm, _appendedBytes));
        InstallSnapshotRequest request = new(Term, Leader, SnapshotIndex, SnapshotTerm, SnapshotConfiguration, now);
        _output.Requests.Add(new PeerRequest(peer.Server, request));
    }

    private void SendHeartbeat(TimeSpan now, Peer peer)
    {
        peer.HeartbeatInflight = true;
        peer.HeartbeatAt = now + _random.Spread(_settings.Timings.Heartbeat / 10);
        AppendRequest request = new(Term, Leader, 0, 0, null, 0, 0, Heartbeat: true, _verifyRound, now);
        _output.Requests.Add(new PeerRequest(peer.Server, request));
    }

    /// <summary>Returns the request for peers that have all entries up to <paramref name="prev"/>. Such peers share one request.</summary>
    private AppendRequest EntriesAfter(TimeSpan now, ulong prev, ulong prevTerm, ulong last)
    {
        if (_shared is { } shared && shared.PrevIndex == prev && shared.SentAt == now && shared.LeaderCommit == CommitIndex) return shared;
        int available = last > prev ? (int)Math.Min((ulong)_settings.MaxAppendEntries, last - prev) : 0;
        int count = CountCached(prev + 1, available, out int size);
        LogEntry[]? entries = null;
        if (count > 0 || available == 0)
        {
            entries = count == 0 ? [] : new LogEntry[count];
            for (int i = 0; i < count; i++) entries[i] = _log.Cached(prev + 1 + (ulong)i)!;
        }
        else
        {
            count = available;
            size = UnreadSize;
        }

        _shared = new AppendRequest(Term, Leader, prev, prevTerm, entries, count, CommitIndex, SentAt: now, Size: size);
        return _shared;
    }

    /// <summary>
    /// Counts the cached entries from <paramref name="first"/> that fit in one request. Returns 0 if the driver must read them from the
    /// log.
    /// </summary>
    private int CountCached(ulong first, int available, out int size)
    {
        size = 0;
        int count = 0;
        while (count < available && _log.Cached(first + (ulong)count) is { } entry)
        {
            int more = EntryRing.GetSize(entry);
            if (count > 0 && size + more > MaxRequestBytes) break;
            size += more;
            count++;
        }

        return count;
    }

    private static TimeSpan Earlier(TimeSpan? a, TimeSpan b) => a is { } value && value < b ? value : b;
}

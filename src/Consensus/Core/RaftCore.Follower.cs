
namespace Consul.Fast.Consensus.Core;

/// <summary>Handling of requests from the leader.</summary>
internal sealed partial class RaftCore
{
    private SnapshotInstall? _install;
    private bool _held;

    /// <summary>True if the leader's log diverges from the local snapshot. Only installing the leader's snapshot resolves this.</summary>
    private bool _isDiverged;

    /// <summary>
    /// The last entry of a log that was discarded because of a conflict. Its entries may have counted toward a quorum, so no candidate with
    /// a shorter log gets a vote, including this server.
    /// </summary>
    private (ulong Term, ulong Index) _forgotten;

    /// <summary>
    /// Holds back committed entries until <see cref="ReleaseCommitted"/>, so that the applied index does not advance while the driver
    /// replaces the state.
    /// </summary>
    public void HoldCommitted() => _held = true;

    /// <summary>Ends <see cref="HoldCommitted"/>.</summary>
    public void ReleaseCommitted() => _held = false;

    /// <summary>Handles an AppendEntries request, including heartbeats.</summary>
    /// <param name="token">An opaque value that is returned with the reply.</param>
    public void OnAppendRequest(TimeSpan now, AppendRequest request, object token)
    {
        ulong lastLog = LastIndex;
        if (!Follow(now, request.Term, request.Leader))
        {
            Reply(token, new AppendResponse(Term, lastLog, Success: false));
            return;
        }

        if (request.Heartbeat)
        {
            LastContact = now;
            Reply(token, new AppendResponse(Term, lastLog, Success: true));
            return;
        }

        // A leader that has the snapshot's last entry shares this server's history.
        bool diverged = _isDiverged;
        if (request.PrevIndex == SnapshotIndex && request.PrevTerm == SnapshotTerm) _isDiverged = false;
        else _isDiverged |= IsDivergedFrom(request);
        if (_isDiverged && !diverged) Notice(RaftNoticeKind.Diverged, Leader);
        if (!AgreesAt(request.PrevIndex, request.PrevTerm))
        {
            Reply(token, new AppendResponse(Term, lastLog, Success: false, NoRetryBackoff: true));
            return;
        }

        if (_install is not null || !TryStore(request))
        {
            Reply(token, new AppendResponse(Term, lastLog, Success: false));
            return;
        }

        LastContact = now;
        // Commit only entries that this request has proven to match the leader's log.
        ulong commit = Math.Min(request.LeaderCommit, request.LastIndex);
        AppendResponse stored = new(Term, lastLog, Success: true);
        long write = request.LastIndex <= DurableIndex ? _log.HardStateWrite : _log.CurrentWrite;
        TimeSpan? allAt = commit == request.LeaderCommit ? now : null;
        _entryGates.Enqueue(new Gate(write, GateKind.Stored, Term, commit, token, stored, allAt));
        OpenGates(now);
    }

    /// <summary>
    /// Handles an InstallSnapshot request, which the leader sends when the entries this server needs have been compacted.
    /// </summary>
    public void OnSnapshotRequest(TimeSpan now, InstallSnapshotRequest request, object token)
    {
        if (!Follow(now, request.Term, request.Leader) || _install is not null || _held)
        {
            Reply(token, new InstallSnapshotResponse(Term, Success: false));
            return;
        }

        LastContact = now;
        // If the logs match at or after the local snapshot's last entry, they share the same history.
        bool agrees = _log.TryTermAt(request.LastLogIndex, out ulong term) && term == request.LastLogTerm;
        if (agrees && request.LastLogIndex >= SnapshotIndex) _isDiverged = false;
        if (request.LastLogIndex <= CommitIndex && !_isDiverged)
        {
            // This server already has everything in the snapshot; installing it would undo applied entries.
            Reply(token, new InstallSnapshotResponse(Term, Success: true));
            return;
        }

        _install = new SnapshotInstall(request, token);
        _output.Install = _install;
    }

    /// <summary>
    /// Reports whether the snapshot in <see cref="RaftOutput.Install"/> was stored and restored. No entries were released for applying in
    /// the meantime, so the snapshot is ahead of the state it replaced, even if the commit index has passed it.
    /// </summary>
    public void OnSnapshotInstalled(TimeSpan now, SnapshotInstall install, bool success)
    {
        _install = null;
        if (success)
        {
            SnapshotConfiguration = install.Request.Configuration;
            AdoptSnapshot(install.Request);
            LastContact = now;
        }

        Reply(install.Token, new InstallSnapshotResponse(Term, success));
    }

    /// <summary>
    /// Adopts an installed snapshot. Later entries are retained if the log matches the snapshot, because the leader may rely on them being
    /// stored here.
    /// </summary>
    private void AdoptSnapshot(InstallSnapshotRequest request)
    {
        ulong index = request.LastLogIndex;
        bool diverged = _isDiverged;
        _isDiverged = false;
        if (diverged && _forgotten.CompareTo((LastTerm, LastIndex)) < 0) _forgotten = (LastTerm, LastIndex);
        if (diverged || index > DurableIndex || !_log.TryTermAt(index, out ulong term) || term != request.LastLogTerm)
        {
            ReplaceLog(index, request.LastLogTerm, request.Configuration);
            return;
        }

        _log.Compact(index, request.LastLogTerm, FirstIndex);
        CommitIndex = Math.Max(CommitIndex, index);
        ConfigurationPoint before = Committed.Index > index ? Committed : request.Configuration;
        StartFrom(index, Latest.Index > CommitIndex ? before : Latest);
    }

    /// <summary>
    /// Returns true if the log matches the leader's up to this index. Committed entries always match, even if they exist only in a
    /// snapshot.
    /// </summary>
    private bool AgreesAt(ulong index, ulong leaderTerm)
    {
        if (_isDiverged && index <= SnapshotIndex) return false;
        if (index == 0) return true;
        return _log.TryTermAt(index, out ulong term) ? term == leaderTerm : index <= CommitIndex;
    }

    /// <summary>
    /// Returns true if the request has an entry at or below the local snapshot's index with a later term. Terms only increase, so the
    /// leader's log never contained that snapshot. Only operators can cause this: with a recovery that committed entries that other servers
    /// lacked, or with a user restore that reached only a leader that then failed.
    /// </summary>
    private bool IsDivergedFrom(AppendRequest request)
    {
        if (request.PrevIndex > SnapshotIndex || SnapshotIndex == 0) return false;
        if (request.PrevTerm > SnapshotTerm || (request.PrevIndex == SnapshotIndex && request.PrevTerm != SnapshotTerm)) return true;
        int covered = (int)Math.Min((ulong)request.Count, SnapshotIndex - request.PrevIndex);
        return covered > 0 && request.Entries is { } entries && covered <= entries.Count && entries[covered - 1].Term > SnapshotTerm;
    }

    /// <summary>Accepts the sender as leader. Returns false if the sender's term is stale.</summary>
    private bool Follow(TimeSpan now, ulong term, string leader)
    {
        if (Role == RaftRole.Shutdown || term < Term) return false;
        if (term > Term || Role != RaftRole.Follower) BecomeFollower(now, term);
        if (_install is { } install && install.Request.Term < term) _output.CancelInstall = true;
        Leader = leader;
        _abstainUntil = TimeSpan.Zero;
        EndPreVote();
        return true;
    }

    /// <summary>Stores new entries and replaces conflicting entries. Returns false if the request is invalid.</summary>
    private bool TryStore(AppendRequest request)
    {
        if (request.Entries is null) return request.Count == 0;
        ulong expected = request.PrevIndex;
        foreach (LogEntry entry in request.Entries)
        {
            if (entry.Index != ++expected) return false;
            if (entry.Index <= LastIndex)
            {
                if (entry.Index <= CommitIndex && !_log.TryTermAt(entry.Index, out _)) continue;
                if (_log.TryTermAt(entry.Index, out ulong term) && term == entry.Term) continue;
                if (entry.Index <= CommitIndex) return false;
                _log.TruncateFrom(entry.Index, Committed);
            }

            Store(entry);
        }

        return true;
    }

    private void Store(LogEntry entry)
    {
        ConfigurationPoint? configuration = null;
        if (ConfigurationCodec.TryDecode(entry, out ClusterConfiguration decoded))
        {
            Committed = Latest;
            configuration = new ConfigurationPoint(decoded, entry.Index);
        }

        _log.Append(entry, configuration);
        if (configuration is not null) OnConfigurationChanged();
    }
}

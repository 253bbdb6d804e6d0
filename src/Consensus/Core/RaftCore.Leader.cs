
namespace Consul.Fast.Consensus.Core;

/// <summary>Outcome of a configuration change.</summary>
internal enum ChangeOutcome
{
    Appended,

    /// <summary>The previous change is not committed yet; retry after the next commit.</summary>
    Wait,

    Rejected,
}

/// <summary>Leader logic: appending, committing and membership changes.</summary>
internal sealed partial class RaftCore
{
    /// <summary>
    /// How long a new commit index waits for the next entries before it is sent alone. A follower applies an entry, and wakes its blocking
    /// queries, only after it has received that index. It does not wait if the last entry came long after the commit before it.
    /// </summary>
    private static readonly TimeSpan CommitNoticeDelay = TimeSpan.FromMilliseconds(2);

    /// <summary>The other servers, in configuration order; empty unless this server is the leader.</summary>
    private readonly List<Peer> _peers = [];
    private ulong _termStart;
    private TimeSpan _committedAt;

    /// <summary>Whether the newest entry found the log committed and quiet, so that the next entry is unlikely to follow soon.</summary>
    private bool _isLoneEntry;
    private ulong[] _positions = [];

    /// <summary>The other servers; empty unless this server is the leader.</summary>
    public IReadOnlyList<Peer> Peers => _peers;

    /// <summary>True when the last change, and an entry of this leader's term, are committed.</summary>
    public bool CanChangeConfiguration =>
        Role == RaftRole.Leader && Latest.Index == Committed.Index && CommitIndex >= _termStart;

    /// <summary>Appends an entry in the current term. Returns 0 if this server is not the leader or is transferring leadership.</summary>
    public ulong Propose(TimeSpan now, EntryType type, ReadOnlyMemory<byte> data, ReadOnlyMemory<byte> extensions = default) =>
        Role == RaftRole.Leader && !IsTransferring ? AppendOwn(now, type, data, extensions, null) : 0;

    /// <summary>Changes the Raft configuration, one change at a time.</summary>
    /// <param name="index">Index of the configuration entry, if it was appended.</param>
    /// <param name="error">The reason the change was rejected.</param>
    public ChangeOutcome ChangeConfiguration(TimeSpan now, ConfigurationChange change, out ulong index, out string? error)
    {
        index = 0;
        error = null;
        if (Role != RaftRole.Leader)
        {
            error = RaftErrors.NotLeader;
            return ChangeOutcome.Rejected;
        }

        if (IsTransferring)
        {
            error = RaftErrors.TransferInProgress;
            return ChangeOutcome.Rejected;
        }

        if (!CanChangeConfiguration) return ChangeOutcome.Wait;
        if (change.PreviousIndex != 0 && change.PreviousIndex != Latest.Index)
        {
            error = $"configuration changed since {change.PreviousIndex} (latest is {Latest.Index})";
            return ChangeOutcome.Rejected;
        }

        ClusterConfiguration next = ConfigurationRules.Apply(Latest.Configuration, change);
        error = ConfigurationRules.Validate(next);
        if (error is not null) return ChangeOutcome.Rejected;
        ConfigurationPoint point = new(next, LastIndex + 1);
        index = AppendOwn(now, EntryType.Configuration, ConfigurationCodec.Encode(next), default, point);
        OnConfigurationChanged();
        SyncPeers(now);
        AdvanceVerification(now);
        AdvanceCommit(now);
        return ChangeOutcome.Appended;
    }

    /// <summary>Returns null if a user snapshot may be restored now, otherwise the error message.</summary>
    public string? CanRestore()
    {
        if (Role != RaftRole.Leader) return RaftErrors.NotLeader;
        if (IsTransferring) return RaftErrors.TransferInProgress;
        if (Latest.Index == Committed.Index) return null;
        return $"cannot restore snapshot now, wait until the configuration entry at {Latest.Index} has been applied " +
            $"(have applied {Committed.Index})";
    }

    private void BecomeLeader(TimeSpan now)
    {
        ChangeRole(RaftRole.Leader);
        Leader = _settings.ServerAddress;
        _termStart = LastIndex + 1;
        _leaseAt = now + _settings.Timings.LeaderLease;
        ResetHealth();
        SyncPeers(now);
        AppendOwn(now, EntryType.Noop, default, default, null);
    }

    private ulong AppendOwn(
        TimeSpan now, EntryType type, ReadOnlyMemory<byte> data, ReadOnlyMemory<byte> extensions, ConfigurationPoint? configuration)
    {
        _isLoneEntry = CommitIndex == LastIndex && now - _committedAt > CommitNoticeDelay;
        LogEntry entry = new(LastIndex + 1, Term, type, data, extensions, Epoch + now);
        _log.Append(entry, configuration);
        _appendedBytes += EntryRing.GetSize(entry);
        return entry.Index;
    }

    /// <summary>Updates the peers to match the latest configuration.</summary>
    private void SyncPeers(TimeSpan now)
    {
        _shared = null;
        HashSet<string> present = [];
        foreach (RaftServer server in Latest.Configuration.Servers)
        {
            if (server.Id == _settings.ServerId) continue;
            present.Add(server.Id);
            if (FindPeer(server.Id) is { } peer)
            {
                peer.Server = server;
                continue;
            }

            _peers.Add(new Peer(server, LastIndex + 1, now));
            Notice(RaftNoticeKind.PeerAdded, server.Id);
        }

        _departing.RemoveAll(peer => present.Contains(peer.Server.Id));
        for (int i = _peers.Count - 1; i >= 0; i--)
        {
            if (present.Contains(_peers[i].Server.Id)) continue;
            _departing.Add(_peers[i]);
            Notice(RaftNoticeKind.PeerRemoved, _peers[i].Server.Id, LastIndex);
            _peers.RemoveAt(i);
        }
    }

    private Peer? FindPeer(string id)
    {
        foreach (Peer peer in _peers)
        {
            if (peer.Server.Id == id) return peer;
        }

        return null;
    }

    private void AdvanceCommit(TimeSpan now)
    {
        ulong index = Math.Min(QuorumPosition(_log.DurableIndex, static peer => peer.MatchIndex), _log.DurableIndex);
        if (index <= CommitIndex || index < _termStart) return;
        CommitUpTo(now, index);
        _log.MarkProven();
        _committedAt = now;
        TimeSpan noticeAt = _isLoneEntry ? now : now + CommitNoticeDelay;
        foreach (Peer peer in _peers) peer.IdleAt = Earlier(peer.IdleAt, noticeAt);
    }

    /// <summary>Returns the highest value that a quorum of voters has reached.</summary>
    private ulong QuorumPosition(ulong own, Func<Peer, ulong> position)
    {
        int voters = ConfigurationRules.CountVoters(Latest.Configuration);
        if (_positions.Length != voters) _positions = new ulong[voters];
        int count = 0;
        if (IsVoter(_settings.ServerId)) _positions[count++] = own;
        foreach (Peer peer in _peers)
        {
            if (peer.IsVoter) _positions[count++] = position(peer);
        }

        Array.Sort(_positions);
        return _positions[(voters - 1) / 2];
    }
}

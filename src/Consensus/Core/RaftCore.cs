using Consul.Fast.Net;


namespace Consul.Fast.Consensus.Core;

/// <summary>
/// One Raft server as a pure state machine. Inputs are the <c>On…</c> methods, which take the current monotonic time; effects are collected
/// in a <see cref="RaftOutput"/>. Log writes are asynchronous: processing continues while they run, and the core defers any action that
/// requires a durable write. Not thread safe; deterministic for a given seed.
/// </summary>
/// <remarks>After one or more inputs, the driver calls <see cref="Flush"/> and executes the output.</remarks>
internal sealed partial class RaftCore
{
    /// <summary>The delay before retrying a failed write.</summary>
    public static readonly TimeSpan WriteRetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Maximum number of entries cached for lagging peers; covers a few seconds of lag caused by a slow disk.</summary>
    private const int MaxCachedEntries = 16384;

    private readonly RaftCoreSettings _settings;
    private readonly RaftOutput _output;
    private readonly SeededRandom _random;
    private readonly RaftLog _log;
    private readonly Queue<Gate> _entryGates = new();
    private readonly Queue<Gate> _stateGates = new();
    private TimeSpan _timer;
    private TimeSpan? _retryAt;
    private ulong _handedOut;

    public RaftCore(RaftCoreSettings settings, RecoveredState state, RaftOutput output)
    {
        (_settings, Epoch) = (settings, settings.Epoch);
        _output = output;
        _random = new SeededRandom(settings.Seed);
        _log = new RaftLog(state, output);
        Committed = state.Committed;
        SnapshotConfiguration = state.SnapshotConfiguration;
        // Everything in the snapshot is committed; later entries are not known to be.
        CommitIndex = state.SnapshotIndex;
        _handedOut = state.SnapshotIndex;
        Addressees = new AddresseeRule(ServerId)
        {
            HasBeenListed = state.ListedIds.Contains(ServerId) || ConfigurationRules.Contains(Latest.Configuration, ServerId),
        };
    }

    /// <summary>See <see cref="RaftCoreSettings.Epoch"/>. The driver updates it, because the wall clock can be set.</summary>
    public DateTime Epoch { private get; set; }

    public string ServerId => _settings.ServerId;

    public RaftRole Role { get; private set; } = RaftRole.Follower;

    public ulong Term => _log.HardState.Term;

    /// <summary>Address of the known leader, empty for none.</summary>
    public string Leader { get; private set; } = "";

    public ulong CommitIndex
    {
        get => _log.CommitIndex;
        private set => _log.CommitIndex = value;
    }

    public ulong LastIndex => _log.LastIndex;

    public ulong LastTerm => _log.LastTerm;

    public ulong DurableIndex => _log.DurableIndex;

    public ulong FirstIndex => _log.FirstIndex;

    public ulong SnapshotIndex => _log.SnapshotIndex;

    public ulong SnapshotTerm => _log.SnapshotTerm;

    public HardState HardState => _log.HardState;

    /// <summary>The newest configuration, which takes effect whether or not it is committed.</summary>
    public ConfigurationPoint Latest => _log.Latest;

    public ConfigurationPoint Committed { get; private set; }

    public ConfigurationPoint SnapshotConfiguration { get; private set; }

    /// <summary>Time of the last contact with a leader; null if there has been none.</summary>
    public TimeSpan? LastContact { get; private set; }

    /// <summary>When this server last lost leadership, and so was last known to be up to date. Null if that has never happened.</summary>
    public TimeSpan? LastLed { get; private set; }

    /// <summary>The newest commit witness; null if there has been none since startup.</summary>
    public CommitWitness? Witness { get; private set; }

    /// <summary>True if this server is the only voter, so elections and leadership verification need no peers.</summary>
    public bool IsSoleVoter { get; private set; }

    /// <summary>The rule that a driver applies before it passes a request to the core. Any thread may use it.</summary>
    public AddresseeRule Addressees { get; }

    /// <summary>True while a write is pending or in flight.</summary>
    public bool HasWriteInFlight => _log.SettledWrite < _log.CurrentWrite;

    /// <summary>When <see cref="OnTick"/> must next be called; null for never.</summary>
    public TimeSpan? NextDeadline
    {
        get
        {
            TimeSpan? next = Role switch
            {
                RaftRole.Leader => NextLeaderDeadline(),
                RaftRole.Shutdown => null,
                _ => _timer,
            };
            return _retryAt is { } retry && (next is null || retry < next) ? retry : next;
        }
    }

    /// <summary>Gets the term of an entry. Returns false if the entry is neither in the log nor the snapshot's last entry.</summary>
    public bool TryTermAt(ulong index, out ulong term) => _log.TryTermAt(index, out term);

    /// <summary>Starts as a follower. A sole voter starts an election immediately.</summary>
    public void Start(TimeSpan now)
    {
        OnConfigurationChanged();
        ArmFollowerTimer(now);
        if (IsSoleVoter) Campaign(now, transfer: false);
        else if (_settings.CampaignsEarly) ArmEarlyCampaign(now);
    }

    public void OnTick(TimeSpan now)
    {
        if (_retryAt is { } retry && now >= retry) RetryWrites(now);
        switch (Role)
        {
            case RaftRole.Follower when now >= _timer:
                OnFollowerTimeout(now);
                break;
            case RaftRole.Candidate when now >= _timer && _retryAt is null:
                OnCandidateTimeout(now);
                break;
            case RaftRole.Leader:
                TickLeader(now);
                break;
        }
    }

    /// <summary>
    /// Bootstraps a new server with term 1 and the configuration as entry 1. Returns false if the server already has state.
    /// </summary>
    public bool TryBootstrap(TimeSpan now, ClusterConfiguration configuration)
    {
        if (LastIndex != 0 || Term != 0) return false;
        _log.SetHardState(new HardState(1, 0, ""));
        LogEntry entry = new(1, 1, EntryType.Configuration, ConfigurationCodec.Encode(configuration));
        _log.Append(entry, new ConfigurationPoint(configuration, 1));
        OnConfigurationChanged();
        if (IsSoleVoter) Campaign(now, transfer: false);
        return true;
    }

    /// <summary>Reports that all writes up to <paramref name="id"/> are durable.</summary>
    public void OnWritten(TimeSpan now, long id)
    {
        _log.Complete(id);
        OpenGates(now);
        if (Role == RaftRole.Leader) AdvanceCommit(now);
    }

    /// <summary>
    /// Reports that a write failed and that all later writes of its generation were dropped. Entries that were not durable are lost. A
    /// leader with peers steps down, because the peers may have those entries. A leader without peers continues.
    /// </summary>
    public void OnWriteFailed(TimeSpan now, int generation)
    {
        if (generation != _log.Generation) return;
        _log.Rewind();
        // The lost entries may include the removal of the last peer.
        bool hasPeers = _peers.Count > 0 || Latest.Configuration.Servers.Any(server => server.Id != _settings.ServerId);
        FailGates(_stateGates);
        FailGates(_entryGates);
        OnConfigurationChanged();
        _retryAt = now + WriteRetryInterval;
        if (Role == RaftRole.Leader && hasPeers) BecomeFollower(now, Term);
        else if (Role == RaftRole.Leader) SyncPeers(now);
    }

    /// <summary>
    /// Reports that a local snapshot is durable and that entries below <paramref name="firstRetained"/> are about to be compacted.
    /// </summary>
    public void OnSnapshotTaken(ulong index, ulong term, ConfigurationPoint configuration, ulong firstRetained)
    {
        if (index < SnapshotIndex) return;
        SnapshotConfiguration = configuration;
        _log.Compact(index, term, firstRetained);
    }

    /// <summary>
    /// Reports that a user snapshot was stored and restored on the leader, at an index above all local entries. The log restarts after that
    /// index. The restoring server then appends an entry, whose commit proves that a quorum has the snapshot.
    /// </summary>
    public void OnSnapshotRestored(ulong index, ulong term)
    {
        SnapshotConfiguration = Latest;
        ReplaceLog(index, term, Latest);
        // No other server has the snapshot yet, so the configuration may change only after a later entry is committed.
        _termStart = index + 1;
    }

    /// <summary>Shuts the core down. No input is accepted afterwards.</summary>
    public void Stop() => ChangeRole(RaftRole.Shutdown);

    /// <summary>Completes the output after a set of inputs, adding peer requests, the log write and the entries to apply.</summary>
    public void Flush(TimeSpan now)
    {
        if (Role == RaftRole.Leader)
        {
            CompareDisks(now);
            Replicate(now);
            AdvanceTransfer(now);
        }

        _log.TakeWrite(now);
        HandOutCommitted();
    }

    private void HandOutCommitted()
    {
        if (_held || _install is not null) return;
        ulong limit = Math.Min(CommitIndex, _log.DurableIndex);
        if (_handedOut < limit && _output.Committed.Count == 0) _output.FirstCommitted = _handedOut + 1;
        while (_handedOut < limit) _output.Committed.Add(_log.Cached(++_handedOut));
        ReleaseEntries();
    }

    /// <summary>
    /// Immediately releases entries that all peers have. Long-lived entries fragment the heap, which only a compacting GC pause repairs.
    /// </summary>
    private void ReleaseEntries()
    {
        ulong everywhere = _handedOut;
        foreach (Peer peer in _peers) everywhere = Math.Min(everywhere, peer.MatchIndex);
        _log.Release(everywhere, maxCount: 0, maxBytes: 0);
        _log.Release(_handedOut, MaxCachedEntries, _settings.MaxCachedBytes);
    }

    private void CommitUpTo(TimeSpan now, ulong index)
    {
        Invariant.Check(index >= CommitIndex, $"raft commit index decreased from {CommitIndex} to {index}");
        CommitIndex = index;
        if (Role == RaftRole.Leader) _output.LedUpTo = index;
        if (Latest.Index > index || Committed.Index == Latest.Index) return;
        Committed = Latest;
        if (Role == RaftRole.Leader && !IsVoter(_settings.ServerId)) BecomeFollower(now, Term);
    }

    /// <summary>
    /// Restarts the log after a snapshot. Only this may lower the commit index: the leader's snapshot can replace a diverged history.
    /// </summary>
    private void ReplaceLog(ulong index, ulong term, ConfigurationPoint configuration)
    {
        // In-flight entries are dropped with the log, so they must not be acknowledged.
        FailGates(_entryGates);
        _log.ResetTo(index, term, configuration);
        CommitIndex = index;
        StartFrom(index, configuration);
    }

    private void StartFrom(ulong index, ConfigurationPoint configuration)
    {
        Committed = configuration;
        _handedOut = index;
        OnConfigurationChanged();
    }

    private void RetryWrites(TimeSpan now)
    {
        _retryAt = null;
        _log.RetryHardState();
        if (Role == RaftRole.Candidate) _stateGates.Enqueue(CandidacyGate());
        else if (Role == RaftRole.Leader && LastIndex < _termStart) AppendOwn(now, EntryType.Noop, default, default, null);
        OpenGates(now);
    }

    private void OpenGates(TimeSpan now)
    {
        while (_stateGates.TryPeek(out Gate gate) && gate.Write <= _log.SettledWrite) Open(now, _stateGates.Dequeue());
        while (_entryGates.TryPeek(out Gate gate) && gate.Write <= _log.SettledWrite) Open(now, _entryGates.Dequeue());
    }

    private void Open(TimeSpan now, Gate gate)
    {
        switch (gate.Kind)
        {
            case GateKind.Candidacy:
                if (Role == RaftRole.Candidate && Term == gate.Term) RequestVotes(now);
                return;
            case GateKind.Stored when Term == gate.Term:
                if (gate.Commit > CommitIndex) CommitUpTo(now, gate.Commit);
                // A new leader does not know the commit index of earlier terms until it commits an entry in its own term.
                if (gate.AllAt is not { } at || !_log.TryTermAt(gate.Commit, out ulong term) || term != Term) break;
                Witness = new(gate.Commit, at);
                _log.MarkProven();
                break;
        }

        _output.Replies.Add(new PeerReply(gate.Token!, gate.Response!));
    }

    private void FailGates(Queue<Gate> gates)
    {
        while (gates.TryDequeue(out Gate gate))
        {
            RaftResponse? rejection = gate.Response switch
            {
                AppendResponse append => append with { Success = false },
                VoteResponse vote => vote with { Granted = false },
                PreVoteResponse vote => vote with { Granted = false },
                InstallSnapshotResponse snapshot => snapshot with { Success = false },
                _ => null,
            };
            if (rejection is not null) _output.Replies.Add(new PeerReply(gate.Token!, rejection));
        }
    }

    /// <summary>Replies as soon as term and vote are durable, without waiting for in-flight entries.</summary>
    private void Reply(object token, RaftResponse response)
    {
        if (_log.HardStateWrite <= _log.SettledWrite) _output.Replies.Add(new PeerReply(token, response));
        else _stateGates.Enqueue(new Gate(_log.HardStateWrite, GateKind.Reply, Term, 0, token, response));
    }

    private void BecomeFollower(TimeSpan now, ulong term)
    {
        if (term > Term) _log.SetHardState(_log.HardState with { Term = term });
        if (Role == RaftRole.Leader)
        {
            LastLed = now;
            if (CommitIndex >= _termStart) Witness = new(CommitIndex, now);
        }

        ChangeRole(RaftRole.Follower);
        ArmFollowerTimer(now);
    }

    private void ChangeRole(RaftRole role)
    {
        Leader = "";
        EndPreVote();
        if (role == Role) return;
        EndTransfer();
        Role = role;
        _peers.Clear();
        _departing.Clear();
        _votes.Clear();
        _output.Roles.Add(role);
    }

    private void OnConfigurationChanged()
    {
        Addressees.HasBeenListed |= ConfigurationRules.Contains(Latest.Configuration, ServerId);
        IsSoleVoter = IsVoter(_settings.ServerId) && ConfigurationRules.CountVoters(Latest.Configuration) == 1;
    }

    private void Notice(RaftNoticeKind kind, string subject = "", ulong number = 0) =>
        _output.Notices.Add(new RaftNotice(kind, subject, number));

    private bool IsVoter(string id)
    {
        IReadOnlyList<RaftServer> servers = Latest.Configuration.Servers;
        for (int i = 0; i < servers.Count; i++)
        {
            if (servers[i].Id == id) return servers[i].Suffrage == Suffrage.Voter;
        }

        return false;
    }
}

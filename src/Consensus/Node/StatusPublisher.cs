using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Node;

/// <summary>Publishes the node's status to other threads with a single reference write. Readers take no lock.</summary>
internal sealed class StatusPublisher
{
    private readonly Lock _lock = new();
    private readonly long _started;
    private readonly long _frequency;
    private RaftStatus _status = new(RaftRole.Follower, 0, "", "", 0, 0, 0, 0, 0, 0, null);
    private ConfigurationPoint _configuration = ConfigurationPoint.None;
    private CommitWitness? _witness;
    private TaskCompletionSource? _nextApply;
    private long _leaseEndTicks;

    /// <summary>
    /// The witness that the applied index has to reach next. Retained while newer witnesses arrive, because applying may lag.
    /// </summary>
    private CommitWitness? _awaited;

    /// <param name="started">The timestamp at which the core's clock was zero.</param>
    /// <param name="frequency">Timestamp ticks per second.</param>
    public StatusPublisher(long started, long frequency) => (_started, _frequency) = (started, frequency);

    /// <inheritdoc cref="RaftNode.LeaderChanged"/>
    public event Action? LeaderChanged;

    public RaftStatus Status => Volatile.Read(ref _status);

    public ConfigurationPoint Configuration => Volatile.Read(ref _configuration);

    /// <summary>
    /// True if this server is the leader and the only voter. No other server can become the leader, so leadership needs no verification.
    /// </summary>
    public bool IsSoleVoterLeader { get; private set; }

    /// <summary>See <see cref="RaftCore.LeaseEnd"/>. Set by the Raft loop.</summary>
    public TimeSpan LeaseEnd
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _leaseEndTicks));
        set => Volatile.Write(ref _leaseEndTicks, value.Ticks);
    }

    /// <summary>Called by the Raft loop.</summary>
    public void Publish(RaftCore core)
    {
        if (!ReferenceEquals(Configuration, core.Latest)) Volatile.Write(ref _configuration, core.Latest);
        IsSoleVoterLeader = core.Role == RaftRole.Leader && core.IsSoleVoter;
        long? contact = core.Role != RaftRole.Leader && GetLastContact(core) is { } lastContact ? GetTimestamp(lastContact) : null;
        RaftStatus present = Status;
        // Don't allocate a new status just for an appended entry; it is published with its commit.
        if (present.Role == core.Role && present.Term == core.Term && present.CommitIndex == core.CommitIndex &&
            present.LastSnapshotIndex == core.SnapshotIndex && present.LastLogIndex <= core.LastIndex &&
            present.LeaderAddress == core.Leader && present.LastContact == contact && _witness == core.Witness &&
            present.IsUnproven == core.HardState.IsUnproven) return;
        lock (_lock)
        {
            _witness = core.Witness;
            _awaited ??= _witness;
            RaftStatus next = new(
                core.Role,
                core.Term,
                core.Leader,
                FindId(core),
                core.CommitIndex,
                _status.AppliedIndex,
                core.LastIndex,
                core.LastTerm,
                core.SnapshotIndex,
                core.SnapshotTerm,
                contact)
            {
                CompleteAt = CompleteAt(_status.AppliedIndex),
                AppliedTerm = _status.AppliedTerm,
                IsUnproven = core.HardState.IsUnproven,
            };
            Replace(next);
        }
    }

    /// <summary>Called by the apply loop.</summary>
    public void PublishApplied(ulong index, ulong term)
    {
        lock (_lock)
        {
            Replace(_status with { AppliedIndex = index, AppliedTerm = term, CompleteAt = CompleteAt(index) });
            _nextApply?.SetResult();
            _nextApply = null;
        }
    }

    /// <inheritdoc cref="RaftNode.NextApplyAsync"/>
    public Task NextApplyAsync()
    {
        lock (_lock) return (_nextApply ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Requires the lock.</summary>
    private void Replace(RaftStatus next)
    {
        RaftStatus previous = _status;
        Volatile.Write(ref _status, next);
        bool hasCaughtUp = previous.CompleteAt is null && next.CompleteAt is not null;
        if ((hasCaughtUp || previous.LeaderAddress != next.LeaderAddress || previous.Role != next.Role) && LeaderChanged is { } handler)
            ThreadPool.UnsafeQueueUserWorkItem(static handler => handler(), handler, preferLocal: false);
    }

    /// <summary>
    /// Returns the latest time at which the state, applied up to this index, is known to have been complete. Requires the lock.
    /// </summary>
    private long? CompleteAt(ulong applied)
    {
        if (_witness is not { } newest || _awaited is not { } awaited || applied < awaited.Index) return _status.CompleteAt;
        bool all = applied >= newest.Index;
        _awaited = all ? null : newest;
        return GetTimestamp(all ? newest.At : awaited.At);
    }

    private long GetTimestamp(TimeSpan time) => _started + (long)(time.TotalSeconds * _frequency);

    /// <summary>Returns the time of the last leader contact. A former leader was up to date until it stepped down.</summary>
    private static TimeSpan? GetLastContact(RaftCore core) =>
        core.LastContact is { } contact && !(core.LastLed > contact) ? contact : core.LastLed;

    private static string FindId(RaftCore core)
    {
        if (core.Role == RaftRole.Leader) return core.ServerId;
        if (core.Leader.Length == 0) return "";
        IReadOnlyList<RaftServer> servers = core.Latest.Configuration.Servers;
        for (int i = 0; i < servers.Count; i++)
        {
            if (servers[i].Address == core.Leader) return servers[i].Id;
        }

        return "";
    }
}

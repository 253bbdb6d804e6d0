using Consul.Fast.Consensus;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>
/// A single-node fake consensus that applies proposals immediately. The test sets the role and the result of leadership verification.
/// </summary>
internal sealed class FakeConsensus(StateStore store, ISnapshotStore snapshots) : IConsensus
{
    public const string LeaderAddress = "127.0.0.1:8300";
    public const string ServerId = "11111111-2222-3333-4444-555555555555";

    private readonly Lock _gate = new();
    private ulong _lastIndex;
    private RaftRole _role = RaftRole.Leader;
    private long? _lastContact;
    private string _knownLeader = "";
    private volatile RaftStatus? _status;

    public event Action<bool>? LeadershipChanged;

    /// <summary>Raised after the test has changed the status.</summary>
    public event Action? Changed;

    public RaftRole Role
    {
        get => _role;
        set
        {
            _role = value;
            OnChanged();
            LeadershipChanged?.Invoke(value == RaftRole.Leader);
        }
    }

    /// <summary>The leader known to a follower, as <c>ip:port</c>, or empty if there is none.</summary>
    public string KnownLeader
    {
        get => _knownLeader;
        set
        {
            _knownLeader = value;
            OnChanged();
        }
    }

    /// <summary>The error returned by leadership verification, or null for success.</summary>
    public string? VerifyError { get; set; }

    /// <summary>Runs during leadership verification, to simulate concurrent activity.</summary>
    public Action? WhileVerifying { get; set; }

    /// <summary>The timestamp of a follower's last contact with the leader, or null if there was none. See <see cref="Ago"/>.</summary>
    public long? LastContact
    {
        get => _lastContact;
        set
        {
            _lastContact = value;
            OnChanged();
        }
    }

    /// <summary>Returns the timestamp of the given number of seconds ago.</summary>
    public static long Ago(int seconds) =>
        TimeProvider.System.GetTimestamp() - (seconds * TimeProvider.System.TimestampFrequency);

    /// <summary>
    /// Whether the server has heard from the leader but has not yet applied the entries that were committed when it started.
    /// </summary>
    public bool IsBehind
    {
        get;
        set
        {
            field = value;
            OnChanged();
        }
    }

    /// <summary>The applied commands, keyed by index.</summary>
    public Dictionary<ulong, byte[]> Log { get; } = [];

    /// <summary>The index of the last command. The next command gets the following index.</summary>
    public ulong LastIndex
    {
        get => _lastIndex;
        set
        {
            _lastIndex = value;
            _status = null;
        }
    }

    /// <summary>The number of accepted proposals, used to prove that rejected RPCs do not reach the log.</summary>
    public int Proposals { get; private set; }

    public bool HasLease => Status.Role == RaftRole.Leader;

    public bool HasPendingProposals { get; set; }

    /// <summary>Runs once, just before the next proposal is applied, to simulate a concurrent write.</summary>
    public Action? Meanwhile { get; set; }

    /// <summary>Runs after a snapshot has replaced the state.</summary>
    public Action? AfterRestore { get; set; }

    /// <summary>Replaces the result of the next proposal after it is applied, as on a leader that cannot confirm the commit.</summary>
    public string? ErrorAfterCommit { get; set; }

    /// <summary>Rebuilt only after a change, as in the real implementation, because every RPC reads it.</summary>
    public RaftStatus Status => _status ??= new(
        _role, 1, _role == RaftRole.Leader ? LeaderAddress : _knownLeader, _role == RaftRole.Leader ? ServerId : "",
        _lastIndex, _lastIndex, _lastIndex, 1, 0, 0, LastContact)
    {
        CompleteAt = IsBehind ? null : LastContact,
        AppliedTerm = 1,
    };

    public (ClusterConfiguration Configuration, ulong Index) Configuration =>
        (new ClusterConfiguration([new RaftServer(Suffrage.Voter, ServerId, LeaderAddress)]), 1);

    public ValueTask<ProposalResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default)
    {
        if (_role != RaftRole.Leader) return new(new ProposalResult(0, null, RaftErrors.NotLeader));
        if (Meanwhile is { } others)
        {
            Meanwhile = null;
            others();
        }

        lock (_gate)
        {
            Proposals++;
            var results = new object?[1];
            Log[_lastIndex + 1] = command.ToArray();
            store.Apply([new LogEntry(++_lastIndex, 1, EntryType.Command, command)], results);
            _status = null;
            (string? error, ErrorAfterCommit) = (ErrorAfterCommit, null);
            return new(new ProposalResult(_lastIndex, error is null ? results[0] : null, error));
        }
    }

    public ValueTask<ProposalResult> BarrierAsync(CancellationToken cancellation = default) =>
        new(new ProposalResult(_lastIndex, null, null));

    public ValueTask<string?> VerifyLeaderAsync(CancellationToken cancellation = default)
    {
        WhileVerifying?.Invoke();
        return new(_role == RaftRole.Leader ? VerifyError : RaftErrors.NotLeader);
    }

    public ValueTask<string?> TransferLeadershipAsync(string? serverId = null, CancellationToken cancellation = default)
    {
        if (_role != RaftRole.Leader) return new(RaftErrors.NotLeader);
        Role = RaftRole.Follower;
        return default;
    }

    public ValueTask<ProposalResult> ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public async ValueTask<(SnapshotMeta? Snapshot, string? Error)> SnapshotAsync(CancellationToken cancellation = default)
    {
        if (_lastIndex == 0) return (null, RaftErrors.NothingNew);
        await using ISnapshotSink sink = snapshots.Create(_lastIndex, 1, Configuration.Configuration, 1);
        store.Capture().WriteTo(sink.Stream, cancellation);
        return (await sink.CommitAsync(), null);
    }

    public ValueTask<string?> RestoreAsync(SnapshotMeta meta, Stream state, CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            store.Restore(state);
            _lastIndex = Math.Max(_lastIndex, meta.Index) + 1;
            _status = null;
            AfterRestore?.Invoke();
            return default;
        }
    }

    private void OnChanged()
    {
        _status = null;
        Changed?.Invoke();
    }
}

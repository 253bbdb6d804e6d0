using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// A Raft server: the pure core driven by one loop, a thread that writes the log, and a loop that feeds the state machine.
/// </summary>
/// <remarks>
/// Proposal continuations run on pool threads, several in sequence on each thread, so a caller must never block on another proposal. The
/// node does not dispose the stores passed to it.
/// </remarks>
public sealed class RaftNode : IConsensus, IAsyncDisposable
{
    private readonly RaftOptions _options;
    private readonly ILogStore _log;
    private readonly ISnapshotStore _snapshots;
    private readonly IStateMachine _machine;
    private readonly TimerWheel _timers;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IRaftTransport _transport;
    private readonly DateTimeOffset _epoch;
    private readonly long _started;
    private readonly StatusPublisher _statusPublisher;
    private readonly ProposalPool _pool;
    private readonly LeadershipNotifier _notifier;
    private readonly RaftMetrics _metrics;
    private readonly ApplyLoop _apply;
    private readonly SnapshotLock _snapshotLock = new();
    private readonly WorkQueue _files = new("raft-files");
    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogWriter? _writer;
    private RaftLoop? _loop;
    private SnapshotInstaller? _installer;
    private Snapshotter? _snapshotter;
    private UserRestore? _restore;
    private bool _disposed;

    /// <summary>Creates a node with no transport to other servers. It does nothing until <see cref="StartAsync"/>.</summary>
    public RaftNode(
        RaftOptions options,
        ILogStore log,
        ISnapshotStore snapshots,
        IStateMachine machine,
        TimerWheel timers,
        TimeProvider time,
        ILogger logger)
        : this(options, log, snapshots, machine, timers, time, logger, new NoPeerTransport())
    {
    }

    /// <summary>Creates a cluster node. The node does not dispose the transport.</summary>
    public RaftNode(
        RaftOptions options,
        ILogStore log,
        ISnapshotStore snapshots,
        IStateMachine machine,
        TimerWheel timers,
        TimeProvider time,
        ILogger logger,
        RaftTransport transport)
        : this(options, log, snapshots, machine, timers, time, logger, (IRaftTransport)transport)
    {
    }

    internal RaftNode(
        RaftOptions options,
        ILogStore log,
        ISnapshotStore snapshots,
        IStateMachine machine,
        TimerWheel timers,
        TimeProvider time,
        ILogger logger,
        IRaftTransport transport)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(time);
        _options = options;
        _log = log;
        _snapshots = snapshots;
        _machine = machine;
        _timers = timers;
        _time = time;
        _logger = logger;
        _transport = transport;
        _epoch = time.GetUtcNow();
        _started = time.GetTimestamp();
        _statusPublisher = new StatusPublisher(_started, time.TimestampFrequency);
        _pool = new ProposalPool(new CapacityGate(options.MaxPendingProposals, options.MaxPendingBytes, options.EnqueueTimeout, time));
        _notifier = new LeadershipNotifier(logger, isLeader => LeadershipChanged?.Invoke(isLeader));
        _metrics = new RaftMetrics(options.Metrics);
        _apply = new ApplyLoop(machine, log, _statusPublisher, _metrics, logger, OnFailed) { MaxQueuedBytes = options.MaxCachedBytes };
    }

    /// <inheritdoc/>
    public event Action<bool>? LeadershipChanged;

    /// <summary>
    /// Raised on the thread pool after the known leader or this server's role has changed, and after the state has first caught up with a
    /// leader. Handlers read <see cref="Status"/>, and must not throw.
    /// </summary>
    public event Action? LeaderChanged
    {
        add => _statusPublisher.LeaderChanged += value;
        remove => _statusPublisher.LeaderChanged -= value;
    }

    /// <inheritdoc/>
    public RaftStatus Status => _statusPublisher.Status;

    /// <inheritdoc/>
    public bool HasLease => _time.GetElapsedTime(_started) < _statusPublisher.LeaseEnd;

    /// <inheritdoc/>
    public bool HasPendingProposals => !_pool.Gate.IsEmpty;

    /// <inheritdoc/>
    public (ClusterConfiguration Configuration, ulong Index) Configuration =>
        (_statusPublisher.Configuration.Configuration, _statusPublisher.Configuration.Index);

    /// <summary>Completes with the cause when the node stops itself after an exception. It cannot be started again.</summary>
    public Task<Exception> Failure => _failure.Task;

    /// <summary>The snapshot policy. May be replaced at runtime.</summary>
    public SnapshotPolicy SnapshotPolicy
    {
        get => _snapshotter?.Policy ?? _options.Snapshots;
        set
        {
            if (_snapshotter is not null) _snapshotter.Policy = value;
        }
    }

    /// <summary>Completes when the applied index in <see cref="Status"/> is next updated.</summary>
    public Task NextApplyAsync() => _statusPublisher.NextApplyAsync();

    /// <summary>
    /// Fails the committed proposals that wait for a blocked state machine with <see cref="RaftErrors.LeadershipLost"/>. Their entries are
    /// still applied. Only the state machine may call this, on its blocked thread, and only while this server is not the leader.
    /// </summary>
    public void FailUnappliedProposals() => _apply.FailUnappliedProposals();

    /// <summary>Recovers the state from the stores and starts Raft. A sole voter becomes the leader shortly afterwards.</summary>
    /// <param name="bootstrap">The initial configuration. Ignored if the server already has state.</param>
    /// <param name="campaignsEarly">See <see cref="RaftCoreSettings.CampaignsEarly"/>.</param>
    /// <param name="initialTerm">See <see cref="RaftCoreSettings.InitialTerm"/>.</param>
    /// <exception cref="InvalidDataException">The data on disk is corrupt; the message names the affected part.</exception>
    /// <exception cref="IOException">The initial configuration could not be written.</exception>
    public async Task StartAsync(
        ClusterConfiguration? bootstrap = null, bool campaignsEarly = false, ulong initialTerm = RaftCoreSettings.BootstrapTerm)
    {
        RecoveredState state = await _files.RunAsync(RecoverAsync).Unwrap().ConfigureAwait(false);
        _apply.SetPosition(state.SnapshotIndex, state.SnapshotTerm, state.SnapshotConfiguration);
        RaftOutput output = new();
        RaftCoreSettings settings = new(
            _options.ServerId, _options.ServerAddress, _options.Timings, _options.MaxAppendEntries, _options.Seed, _epoch.UtcDateTime);
        settings = settings with { IsReadReplica = _options.IsReadReplica, MaxCachedBytes = _options.MaxCachedBytes };
        RaftCore core = new(settings with { CampaignsEarly = campaignsEarly, InitialTerm = initialTerm }, state, output);
        _writer = new LogWriter(_log, _metrics, _time, _logger, settled => _loop!.PostInline(settled));
        _installer = new SnapshotInstaller(_apply, _snapshots, _snapshotLock, _metrics, _logger, installed => _loop!.Post(installed));
        RaftLoopParts parts = new(_writer, _apply, _installer, _transport, _notifier, _statusPublisher, _time, _metrics, _logger, OnFailed);
        _loop = new RaftLoop(parts, core, output, () => _time.GetElapsedTime(_started), _options.ServerAddress);
        _snapshotter = new Snapshotter(_options, _apply, _loop, _snapshots, _snapshotLock, _statusPublisher, _timers, _metrics, _logger);
        _loop.WantSnapshot = _snapshotter.Want;
        _restore = new UserRestore(_loop, _apply, _snapshots, _snapshotLock, _logger);
        _writer.Start();
        _transport.Start(_loop);
        _loop.Post(new StartItem());
        _snapshotter.Start();
        if (bootstrap is null || state.LastIndex != 0 || state.HardState.Term != 0) return;
        if (await BootstrapAsync(bootstrap).ConfigureAwait(false) is { } error) throw new IOException(error);
    }

    /// <summary>Bootstraps a new cluster with its initial servers. Every server may be bootstrapped with the same configuration.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> BootstrapAsync(ClusterConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        if (ConfigurationRules.Validate(configuration) is { } error) return error;
        if (!configuration.IsVoter(_options.ServerId)) return RaftErrors.NotVoter;
        BootstrapItem item = new(configuration);
        return await CallAsync(item, item.Task).ConfigureAwait(false);
    }

    /// <inheritdoc cref="RaftCore.DeclineLeadership"/>
    /// <returns>Null, or an error if Raft is not running and therefore cannot become the leader either.</returns>
    public ValueTask<string?> DeclineLeadershipAsync()
    {
        DeclineLeadershipItem item = new();
        return CallAsync(item, item.Task);
    }

    /// <summary>
    /// Makes this server the only member of its cluster, after quorum is permanently lost. Its whole log is treated as committed.
    /// </summary>
    /// <returns>Null if this server is about to become the leader, otherwise the error message.</returns>
    public ValueTask<string?> ForceNewClusterAsync()
    {
        ForceNewClusterItem item = new();
        return CallAsync(item, item.Task);
    }

    /// <inheritdoc/>
    public ValueTask<ProposalResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default)
    {
        int restoreCount = _loop?.RestoreCount ?? 0;
        _metrics.Apply.Record(1);
        bool isSplit = Chunking.IsNeeded(command.Span);
        if (Chunking.FindError(command.Length, isSplit) is { } error) return new(new ProposalResult(0, null, error));
        Chunk[]? chunks = isSplit ? Chunking.Split(command, (ulong)Random.Shared.NextInt64()) : null;
        return EnqueueAsync(new(EntryType.Command, cancellation) { Data = command, Chunks = chunks, RestoreCount = restoreCount });
    }

    /// <inheritdoc/>
    public ValueTask<ProposalResult> BarrierAsync(CancellationToken cancellation = default)
    {
        _metrics.Barrier.Record(1);
        return EnqueueAsync(new(EntryType.Barrier, cancellation));
    }

    /// <inheritdoc/>
    public ValueTask<ProposalResult> ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellation = default) =>
        EnqueueAsync(new(EntryType.Configuration, cancellation) { Change = change });

    /// <inheritdoc/>
    public ValueTask<string?> VerifyLeaderAsync(CancellationToken cancellation = default)
    {
        _metrics.VerifyLeader.Record(1);
        if (_statusPublisher.IsSoleVoterLeader) return default;
        VerifyItem item = new();
        return CallAsync(item, item.Task.WaitAsync(cancellation));
    }

    /// <inheritdoc/>
    public ValueTask<string?> TransferLeadershipAsync(string? serverId = null, CancellationToken cancellation = default)
    {
        TransferItem item = new(serverId);
        return CallAsync(item, item.Task.WaitAsync(cancellation));
    }

    /// <inheritdoc/>
    public ValueTask<(SnapshotMeta? Snapshot, string? Error)> SnapshotAsync(CancellationToken cancellation = default)
    {
        if (_disposed) return new((null, RaftErrors.Shutdown));
        return _snapshotter?.TakeAsync(cancellation) ?? new((null, RaftErrors.NothingNew));
    }

    /// <inheritdoc/>
    public ValueTask<string?> RestoreAsync(SnapshotMeta meta, Stream state, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(meta);
        if (_disposed) return new(RaftErrors.Shutdown);
        return _restore is { } restore ? RestoreAsync(restore, meta, state, cancellation) : new(RaftErrors.NotLeader);
    }

    /// <summary>
    /// Waits for in-flight operations to become durable, then stops. Later calls fail with <see cref="RaftErrors.Shutdown"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_disposed) return;
        _disposed = true;
        if (_loop is null) return;
        await _installer!.DisposeAsync().ConfigureAwait(false);
        await _snapshotter!.DisposeAsync().ConfigureAwait(false);
        await StopLoopAsync(_loop).ConfigureAwait(false);
        await _files.RunAsync(_writer!.Stop).ConfigureAwait(false);
        await _apply.RunAsync(static _ => true).ConfigureAwait(false);
        await _notifier.FlushAsync().ConfigureAwait(false);
        _snapshotLock.Dispose();
        _loop.Dispose();
    }

    /// <summary>Restores a snapshot and waits for a later entry to commit, which proves that a quorum has installed the snapshot.</summary>
    private async ValueTask<string?> RestoreAsync(
        UserRestore restore, SnapshotMeta meta, Stream state, CancellationToken cancellation)
    {
        if (await restore.RunAsync(meta, state, cancellation).ConfigureAwait(false) is { } error) return error;
        // The entry is part of the restore, so it is not cancelled with the caller.
        Task<ProposalResult> entry = EnqueueAsync(new(EntryType.Noop, CancellationToken.None)).AsTask();
        return (await entry.WaitAsync(cancellation).ConfigureAwait(false)).Error;
    }

    private void OnFailed(Exception cause)
    {
        if (_failure.TrySetResult(cause)) _loop?.Post(new StopItem(atOnce: true));
    }

    private async Task StopLoopAsync(RaftLoop loop)
    {
        StopItem orderly = new(atOnce: false);
        loop.Post(orderly);
        try
        {
            await orderly.Task.WaitAsync(_options.StopTimeout, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            StopItem atOnce = new(atOnce: true);
            loop.Post(atOnce);
            await atOnce.Task.ConfigureAwait(false);
        }
    }

    private async Task<RecoveredState> RecoverAsync()
    {
        RecoveredState state = new Recovery(_log, _snapshots, _machine, _logger).Run();
        if (_options.PeersDirectory is not { } directory || PeersRecovery.Read(directory) is not { } peers)
        {
            if (IsReplicaWithVote(state.Latest.Configuration) && ConfigurationRules.CountVoters(state.Latest.Configuration) == 1)
                throw new InvalidDataException("this server is the only voter of its cluster, so it cannot become a read replica");
            return state;
        }

        if (IsReplicaWithVote(peers))
            throw new InvalidDataException("peers.json lists this read replica as a voter: set its non_voter, or unset read_replica");
        state = await PeersRecovery.RunAsync(state, peers, _log, _snapshots, _machine, _logger).ConfigureAwait(false);
        PeersRecovery.Finish(directory);
        return state;
    }

    private bool IsReplicaWithVote(ClusterConfiguration servers) => _options.IsReadReplica && servers.IsVoter(_options.ServerId);

    private ValueTask<ProposalResult> EnqueueAsync(in ProposedEntry entry)
    {
        if (entry.Cancellation.IsCancellationRequested) return ValueTask.FromCanceled<ProposalResult>(entry.Cancellation);
        if (_loop is not { } loop) return new(new ProposalResult(0, null, RaftErrors.NotLeader));
        return _pool.Gate.TryEnter(entry.Data.Length) ? Enqueue(loop, entry) : EnqueueLaterAsync(loop, entry);
    }

    private async ValueTask<ProposalResult> EnqueueLaterAsync(RaftLoop loop, ProposedEntry entry)
    {
        bool entered = await _pool.Gate.EnterAsync(entry.Data.Length, entry.Cancellation).ConfigureAwait(false);
        if (!entered) return new ProposalResult(0, null, RaftErrors.EnqueueTimeout);
        return await Enqueue(loop, entry).ConfigureAwait(false);
    }

    private ValueTask<ProposalResult> Enqueue(RaftLoop loop, in ProposedEntry entry)
    {
        Proposal proposal = _pool.Rent();
        ValueTask<ProposalResult> result = proposal.Start(entry);
        loop.PostInline(proposal);
        return result;
    }

    private ValueTask<string?> CallAsync(LoopItem item, Task<string?> result)
    {
        if (_loop is not { } loop) return new(RaftErrors.NotLeader);
        loop.PostInline(item);
        return new(result);
    }
}

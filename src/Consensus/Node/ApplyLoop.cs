using System.Diagnostics;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Applies committed entries to the state machine in batches and completes their proposals. This is the only caller of the state machine;
/// snapshots and restores are serialized through it too.
/// </summary>
internal sealed class ApplyLoop(
    IStateMachine machine, ILogStore log, StatusPublisher statusPublisher, RaftMetrics metrics, ILogger logger,
    Action<Exception> onException)
    : SerialLoop
{
    /// <summary>Maximum number of entries that become visible to readers together.</summary>
    private const int MaxBatch = 512;

    /// <summary>
    /// Maximum bytes of commands in a batch. At startup all commands are read from the log, while the state may already use most of the
    /// memory.
    /// </summary>
    private const long MaxBatchBytes = 4 << 20;

    /// <summary>The callers' continuations run on the same threads, so a slow one must leave a thread for the next batch.</summary>
    private const int ThreadsMax = 8;

    private readonly WorkQueue _threads = new("raft-apply", ThreadsMax);
    private readonly Lock _lock = new();
    private readonly Wake _wake = new();
    private readonly FinishedProposals _finished = new();
    private readonly LogEntry[] _commands = new LogEntry[MaxBatch];
    private readonly object?[] _results = new object?[MaxBatch];
    private readonly LogEntry[] _read = new LogEntry[MaxBatch];
    private List<CommittedEntry> _incoming = [];
    private List<CommittedEntry> _applying = [];
    private ConfigurationPoint _configuration = ConfigurationPoint.None;
    private Action? _run;
    private long _incomingBytes;
    private ulong _readFirst;
    private int _readCount;
    private ulong _machineIndex;
    private ulong _machineTerm;
    private bool _wakeQueued;
    private bool _faulted;

    /// <summary>
    /// Maximum bytes of queued entries that stay in memory; later ones are read from the log again. A follower acknowledges entries before
    /// it applies them, so while it replays its own log, nothing else limits what the leader adds to the queue.
    /// </summary>
    public long MaxQueuedBytes { get; init; } = RaftCoreSettings.DefaultCachedBytes;

    /// <summary>Sets the state machine's log position after startup or a restore.</summary>
    public void SetPosition(ulong index, ulong term, ConfigurationPoint configuration)
    {
        _machineIndex = index;
        _machineTerm = term;
        _configuration = configuration;
        statusPublisher.PublishApplied(index, term);
    }

    /// <summary>Queues entries to apply. Called by the Raft loop.</summary>
    public void Enqueue(ReadOnlySpan<CommittedEntry> entries)
    {
        bool wake;
        lock (_lock)
        {
            foreach (CommittedEntry committed in entries)
            {
                // The limit on pending proposals covers the entries that have a waiter.
                if (committed.Waiter is null) _incomingBytes += committed.Entry?.Data.Length ?? 0;
                _incoming.Add(committed.Waiter is null && _incomingBytes > MaxQueuedBytes ? committed with { Entry = null } : committed);
            }

            wake = !_wakeQueued;
            _wakeQueued = true;
        }

        if (wake) Post(_wake);
    }

    /// <summary>Runs an action between two batches, after everything queued earlier.</summary>
    /// <param name="queue">The queue on which to run a blocking action; null for a non-blocking action.</param>
    public Task<T> RunAsync<T>(Func<ApplyLoop, T> action, WorkQueue? queue = null)
    {
        Turn<T> turn = new(action, queue);
        Post(turn);
        return turn.Done.Task;
    }

    /// <summary>Captures the current state and its log position for a snapshot. Must be called within <see cref="RunAsync"/>.</summary>
    public MachineCapture Capture() =>
        new(_machineIndex == 0 ? null : machine.Capture(), _machineIndex, _machineTerm, _configuration, machine.TransientStateDuration);

    /// <summary>
    /// Captures the current state with everything needed to roll back to it. Must be called within <see cref="RunAsync"/>.
    /// </summary>
    public EarlierState Remember() =>
        new(machine.Capture(), _machineIndex, _machineTerm, _configuration, statusPublisher.Status);

    /// <summary>Replaces the state. An unreadable stream changes nothing. Must be called within <see cref="RunAsync"/>.</summary>
    public void Restore(Stream state, SnapshotPosition position) =>
        Replace(machine.Read(state), position.Index, position.Term, position.Configuration);

    /// <summary>
    /// Frees the state, of which no snapshot can then be taken. Must be called within <see cref="RunAsync"/>, and be followed by
    /// <see cref="Restore"/> or <see cref="StopAsync"/> before any entry is queued.
    /// </summary>
    public void Release()
    {
        _machineIndex = 0;
        machine.Release();
    }

    /// <summary>Stops this loop and the node, because the state no longer matches the log.</summary>
    public Task StopAsync(Exception cause) => RunAsync(_ =>
    {
        if (!_faulted) OnException(cause);
        return true;
    });

    /// <summary>Rolls back to a captured state. Must be called within <see cref="RunAsync"/>.</summary>
    public void Revert(EarlierState earlier)
    {
        Replace(earlier.State, earlier.MachineIndex, earlier.MachineTerm, earlier.Configuration);
        statusPublisher.PublishApplied(earlier.Status.AppliedIndex, earlier.Status.AppliedTerm);
    }

    /// <inheritdoc cref="RaftNode.FailUnappliedProposals"/>
    public void FailUnappliedProposals()
    {
        FailWaiters(_applying, RaftErrors.LeadershipLost);
        lock (_lock) FailWaiters(_incoming, RaftErrors.LeadershipLost);
        _finished.Dispatch();
    }

    /// <remarks>The thread pool wakes several workers for a lone item, which costs more than applying an entry.</remarks>
    protected override void Dispatch() => _threads.Post(_run ??= ((IThreadPoolWorkItem)this).Execute);

    protected override void Process(LoopItem item)
    {
        try
        {
            ApplyIncoming();
        }
        catch (Exception exception)
        {
            // Handled here, because this item and the rest of the round must still complete.
            OnException(exception);
        }

        if (item is TurnItem turn) turn.Run(this);
    }

    protected override void EndRound()
    {
        // Nothing to do: entries are applied as each item is processed.
    }

    protected override IThreadPoolWorkItem? TakeDeferredWork() => _finished.Take();

    /// <summary>Stops applying after the state machine threw, because continuing would make this replica diverge.</summary>
    protected override void OnException(Exception exception)
    {
        _faulted = true;
        Log.ApplyFailed(logger, exception);
        FailRest();
        onException(exception);
    }

    /// <summary>A failure stops the loop, because later entries would be applied to a partly replaced state.</summary>
    private void Replace(IStateCapture state, ulong index, ulong term, ConfigurationPoint configuration)
    {
        try
        {
            machine.Replace(state);
            SetPosition(index, term, configuration);
        }
        catch (Exception exception)
        {
            OnException(exception);
            throw;
        }
    }

    private void ApplyIncoming()
    {
        lock (_lock)
        {
            (_incoming, _applying) = (_applying, _incoming);
            (_incomingBytes, _wakeQueued) = (0, false);
        }

        if (_faulted) FailRest();
        for (int start = 0; start < _applying.Count;)
        {
            start = ApplyBatch(start, Math.Min(start + MaxBatch, _applying.Count));
        }

        _applying.Clear();
    }

    /// <returns>The position at which the next batch starts.</returns>
    private int ApplyBatch(int start, int end)
    {
        int commands = 0;
        long bytes = 0;
        ulong machineIndex = _machineIndex;
        ulong machineTerm = _machineTerm;
        ulong previous = statusPublisher.Status.AppliedIndex;
        ulong lastTerm = 0;
        for (int i = start; i < end; i++)
        {
            LogEntry entry = _applying[i].Entry ?? Read(i, end);
            Invariant.Check(entry.Index == previous + 1, $"raft entry {entry.Index} applied after entry {previous}");
            (previous, lastTerm) = (entry.Index, entry.Term);
            bytes += entry.Data.Length;
            if (bytes >= MaxBatchBytes) end = i + 1;
            if (entry.Type == EntryType.Command) _commands[commands++] = entry;
            else if (ConfigurationCodec.TryDecode(entry, out ClusterConfiguration decoded)) _configuration = new(decoded, entry.Index);
            // A snapshot must not be older than its configuration, and a server without a leader gets no later command.
            bool isConfiguration = _configuration.Index == entry.Index && machineIndex > 0;
            if (!isConfiguration && entry.Type is not (EntryType.Command or EntryType.Barrier)) continue;
            machineIndex = entry.Index;
            machineTerm = entry.Term;
        }

        if (commands > 0) Apply(commands);
        _machineIndex = machineIndex;
        _machineTerm = machineTerm;
        statusPublisher.PublishApplied(_applying[end - 1].Index, lastTerm);
        FinishBatch(start, end);
        Array.Clear(_read, 0, _readCount);
        _readCount = 0;
        Array.Clear(_commands, 0, commands);
        Array.Clear(_results, 0, commands);
        return end;
    }

    private void Apply(int commands)
    {
        long start = Stopwatch.GetTimestamp();
        machine.Apply(_commands.AsSpan(0, commands), _results.AsSpan(0, commands));
        double each = Stopwatch.GetElapsedTime(start).TotalMilliseconds / commands;
        for (int i = 0; i < commands; i++) metrics.FsmApply.Record(each);
    }

    private void FinishBatch(int start, int end)
    {
        int command = 0;
        for (int i = start; i < end; i++)
        {
            CommittedEntry committed = _applying[i];
            object? result = command < _commands.Length && _commands[command]?.Index == committed.Index ? _results[command++] : null;
            if (committed.Waiter is not { } proposal) continue;
            _finished.Add(proposal, proposal.Chunks is null ? new(committed.Index, result, null) : Join(committed.Index, result));
        }
    }

    private static ProposalResult Join(ulong index, object? result) =>
        result is ChunkedResult whole ? new(index, whole.Value, null) : new(index, null, Chunking.Resubmit);

    /// <summary>
    /// Reads the entry at a batch position from the log, together with the following entries that are also not in memory.
    /// </summary>
    private LogEntry Read(int position, int end)
    {
        ulong index = _applying[position].Index;
        if (index - _readFirst < (ulong)_readCount) return _read[(int)(index - _readFirst)];
        int wanted = 1;
        while (position + wanted < end && wanted < _read.Length && _applying[position + wanted].Entry is null) wanted++;
        _readFirst = index;
        _readCount = log.Read(index, _read.AsSpan(0, wanted));
        return _readCount > 0 ? _read[0] : throw new InvalidDataException($"committed log entry {index} cannot be read");
    }

    private void FailRest()
    {
        FailWaiters(_applying, RaftErrors.Shutdown);
        _applying.Clear();
    }

    private void FailWaiters(List<CommittedEntry> entries, string error)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Index <= statusPublisher.Status.AppliedIndex || entries[i].Waiter is not { } waiter) continue;
            _finished.Add(waiter, new ProposalResult(0, null, error));
            entries[i] = entries[i] with { Waiter = null };
        }
    }

    private sealed class Wake : LoopItem;

    private abstract class TurnItem : LoopItem
    {
        public abstract void Run(ApplyLoop loop);
    }

    private sealed class Turn<T>(Func<ApplyLoop, T> action, WorkQueue? queue) : TurnItem
    {
        public TaskCompletionSource<T> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override WorkQueue? BlockingQueue => queue;

        public override void Run(ApplyLoop loop)
        {
            try
            {
                Done.SetResult(action(loop));
            }
            catch (Exception e)
            {
                Done.SetException(e);
            }
        }
    }
}

/// <param name="Entry">Null if the entry must be read from the log.</param>
/// <param name="Waiter">The proposal to complete, if any.</param>
internal readonly record struct CommittedEntry(ulong Index, LogEntry? Entry, Proposal? Waiter);

/// <summary>State captured for a snapshot.</summary>
/// <param name="State">Null when nothing was ever applied.</param>
/// <param name="Index">Index of the last command, barrier or configuration in the state.</param>
/// <param name="Configuration">The committed configuration at that point.</param>
/// <param name="TransientStateDuration">See <see cref="IStateMachine.TransientStateDuration"/>.</param>
internal sealed record MachineCapture(
    IStateCapture? State, ulong Index, ulong Term, ConfigurationPoint Configuration, TimeSpan TransientStateDuration);

/// <summary>State captured for a rollback.</summary>
/// <param name="MachineIndex">Index of the last command, barrier or configuration in the state.</param>
/// <param name="Status">Has the position of the last applied entry of any type.</param>
internal sealed record EarlierState(
    IStateCapture State, ulong MachineIndex, ulong MachineTerm, ConfigurationPoint Configuration, RaftStatus Status);

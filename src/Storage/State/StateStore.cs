using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The state machine: applies committed commands to the tables and publishes each new state with one reference write. Only the apply loop
/// applies commands; <see cref="Current"/>, <see cref="Watches"/> and <see cref="KvLockDelay"/> may be used from any thread.
/// </summary>
/// <param name="metrics">Records the apply time of each command; may be null.</param>
/// <param name="logger">Logs skipped commands and records; may be null.</param>
/// <param name="kvLogBytes">The size of the KV change log.</param>
/// <param name="resultMemory">Null for no limit.</param>
public sealed class StateStore(
    WatchHub watches, TimeProvider time, IMetrics? metrics = null, ILogger? logger = null, long kvLogBytes = StateStore.DefaultKvLogBytes,
    WriteResultMemory? resultMemory = null) : IStateMachine
{
    public const int DefaultKvLogBytes = 4 << 20;

    private const int CatalogLogBytes = 4 << 20;

    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly ApplyTimings _timings = new(metrics ?? NoMetrics.Instance);
    private readonly ChunkAssembler _chunks = new();
    private readonly LockDelayTable _lockDelays = new(time);
    private readonly StateEdit _edit = new(StateTables.Empty) { KvLogCapacity = ChangeLog<KvLogEntry>.GetCapacity(kvLogBytes) };

    /// <summary>Held while a state is published, so that a capture on another thread gets the results that belong to its tables.</summary>
    private readonly Lock _publishing = new();
    private ClusterState _current = new(StateTables.Empty, version: 1, previous: null, logs: new ChangeLogs(kvLogBytes, CatalogLogBytes));

    /// <summary>The pending chunks from before the batch, saved for rollback if the batch changes them.</summary>
    private List<KeyValuePair<ulong, ChunkedOperation>>? _chunksBefore;

    public ClusterState Current => Volatile.Read(ref _current);

    public WatchHub Watches { get; } = watches;

    public WriteResults WriteResults { get; } = new(metrics ?? NoMetrics.Instance, time, resultMemory ?? WriteResultMemory.Unlimited);

    /// <summary>Called with a state's level before the state is published, if the level may have changed. May block or throw.</summary>
    public Action<int>? LevelApplying { get; init; }

    /// <summary>The log's last index when the server started. A lock-delay from an earlier entry runs from that entry's time.</summary>
    public ulong ReplayEnd { get; init; }

    /// <inheritdoc/>
    public TimeSpan TransientStateDuration => _lockDelays.LongestRemaining;

    /// <summary>Returns a key's remaining lock-delay, or zero if there is none. Local to this server and measured by its clock.</summary>
    public TimeSpan KvLockDelay(ReadOnlySpan<byte> key) => _lockDelays.Remaining(key);

    /// <inheritdoc/>
    /// <exception cref="FatalApplyException">A command is unknown or malformed; nothing of the batch is published.</exception>
    public void Apply(ReadOnlySpan<LogEntry> entries, Span<object?> results)
    {
        try
        {
            for (int i = 0; i < entries.Length; i++) results[i] = entries[i].Index <= ReplayEnd ? Replay(entries[i]) : Apply(entries[i]);
        }
        catch
        {
            _edit.Reset(_current.Tables);
            _edit.NextBatch();
            WriteResults.RollBack();
            if (_chunksBefore is { } before) _chunks.Restore(before);
            _chunksBefore = null;
            throw;
        }

        _chunksBefore = null;
        if (!entries.IsEmpty) Publish(entries[0].Index, entries[^1].Index);
    }

    public IStateCapture Capture() => Capture(_chunks.Capture(), out _);

    public void Restore(Stream state) => Replace(Read(state));

    public IStateCapture Read(Stream state)
    {
        long start = Stopwatch.GetTimestamp();
        RestoredState restored = SnapshotReader.Read(state, _current.Tables);
        if (AnnounceLevel(new ClusterState(restored.Tables, version: 0, previous: null).Level) is { } error)
            throw new InvalidDataException(error);
        (StateTables tables, SavedWriteResults results) = SavedWriteResults.Extract(restored.Tables);
        foreach (string skipped in restored.Skipped) StorageLog.SkippedRecords(_logger, skipped);
        metrics?.SetGauge("raft.fsm.lastRestoreDuration", Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        return new StateCapture(tables, results, restored.Chunks);
    }

    public void Replace(IStateCapture capture) => Replace((StateCapture)capture, isReleased: false);

    /// <inheritdoc/>
    /// <remarks>
    /// Like a replacement, this ends all blocking queries and subscriptions, whose results would keep rows alive. The results of writes go
    /// too: only a leader reads them, and the snapshot has its own.
    /// </remarks>
    public void Release() =>
        Replace(new StateCapture(ReleasedTables.Create(_current.Tables), new SavedWriteResults([], [], []), chunks: []), isReleased: true);

    public void MarkRecovery(ulong lastIndex)
    {
        SystemMetadataCommands.Set(_edit, lastIndex, new SystemMetadataEntry(ClusterState.LastRecoveryKey, ""));
        Publish(lastIndex, lastIndex);
    }

    /// <summary>Captures the published state, without the chunks of unfinished commands. May be called from any thread.</summary>
    /// <param name="lastIndex">See <see cref="ClusterState.LastIndex"/>.</param>
    internal StateCapture CapturePublished(out ulong lastIndex) => Capture(chunks: [], out lastIndex);

    private void Replace(StateCapture replacement, bool isReleased)
    {
        _edit.Reset(replacement.Tables);
        _edit.NextBatch();
        _chunks.Restore(replacement.Chunks);
        var logs = new ChangeLogs(kvLogBytes, CatalogLogBytes);
        var state = new ClusterState(replacement.Tables, _current.Version + 1, previous: null, logs: logs) { IsReleased = isReleased };
        state.Logs.Kv.StartAt(state.KvTableIndex, replacesState: _current.Version > 1);
        state.Logs.Catalog.StartAt(state.DumpIndex, replacesState: _current.Version > 1);
        state.Logs.Imports.StartAt(state.ImportsIndex, replacesState: _current.Version > 1);
        lock (_publishing)
        {
            WriteResults.Load(replacement.Results);
            Volatile.Write(ref _current, state);
        }

        Watches.Abandon(_current.Version);
    }

    private StateCapture Capture(IReadOnlyList<KeyValuePair<ulong, ChunkedOperation>> chunks, out ulong lastIndex)
    {
        lock (_publishing)
        {
            lastIndex = _current.LastIndex;
            return new StateCapture(_current.Tables, WriteResults.CaptureCommitted(), chunks);
        }
    }

    /// <summary>Only replayed entries are aged, so that a clock that differs from the leader's cannot shorten other lock-delays.</summary>
    private object? Replay(LogEntry entry)
    {
        int first = _edit.LockDelays.Count;
        object? result = Apply(entry);
        for (int i = first; i < _edit.LockDelays.Count && entry.AppendedAt != default; i++)
        {
            TimeSpan age = time.GetUtcNow().UtcDateTime - entry.AppendedAt;
            if (age > TimeSpan.Zero) _edit.LockDelays[i] = _edit.LockDelays[i] with { Delay = _edit.LockDelays[i].Delay - age };
        }

        return result;
    }

    private object? Apply(LogEntry entry)
    {
        if (entry.Extensions.IsEmpty) return Apply(entry.Index, entry.Data.Span);
        _chunksBefore ??= _chunks.Capture();
        _chunks.Enter(entry.Term);
        // A reassembled command may itself be a chunk.
        while (!entry.Extensions.IsEmpty)
        {
            if (!ChunkInfo.TryParse(entry.Extensions, out ChunkInfo info)) return new ApplyError("error unmarshaling chunk info");
            if (!_chunks.TryAdd(info, entry, out byte[]? command)) return null;
            entry = entry with { Data = command, Extensions = info.Inner };
        }

        return new ChunkedResult(Apply(entry.Index, entry.Data.Span));
    }

    /// <summary>Applies a command, unless its envelope identifies a write that was applied before.</summary>
    private object? Apply(ulong index, ReadOnlySpan<byte> data)
    {
        ReadOnlySpan<byte> command = CommandEnvelope.Open(data, out CommandOrigin? opened);
        _edit.Origin = opened;
        if (opened is not { WriteId: not null } origin) return Execute(index, command);
        if (WriteResults.TryGetResult(_edit, origin, out object? result)) return result;
        result = Execute(index, command);
        WriteResults.Add(_edit, origin, result ?? AclCommands.FindStored(_edit, command));
        return result;
    }

    private object? Execute(ulong index, ReadOnlySpan<byte> command)
    {
        long start = Stopwatch.GetTimestamp();
        _edit.Operation = "";
        int firstKvChange = _edit.KvChanges.Count;
        _edit.CommandIndex = index;
        object? result = RaftCommands.Apply(_edit, index, command);
        KvHistoryWriter.Record(_edit, index, firstKvChange);
        if (result is UnknownCommand unknown)
        {
            StorageLog.IgnoredCommand(_logger, (int)unknown.Type);
            return null;
        }

        CommandType type = RaftCommands.GetType(command);
        if (type == CommandType.SystemMetadata && AnnounceLevel(SystemMetadataCommands.GetLevel(_edit)) is { } error)
            throw new FatalApplyException(index, type, error);
        _timings.Record(type, _edit.Operation, start);
        return result;
    }

    /// <returns>Null on success, or the error if this binary cannot apply the level.</returns>
    private string? AnnounceLevel(int level)
    {
        if (level > StateFeature.SupportedLevel)
            return $"the state has level {level}, but this version supports only level {StateFeature.SupportedLevel}; upgrade this server";
        LevelApplying?.Invoke(level);
        return null;
    }

    private void Publish(ulong firstIndex, ulong lastIndex)
    {
        // Record lock-delays before readers can see that the keys are unlocked.
        foreach ((byte[] key, TimeSpan delay) in _edit.LockDelays) _lockDelays.Add(key, delay);
        _current.Logs.Kv.Append(
            firstIndex, _edit.KvChanges, static change => new KvLogEntry(change.Index, change.GetKeyArray(), change.After));
        if (_edit.KvPurgeIndex > 0) _current.Logs.Kv.EvictThrough(_edit.KvPurgeIndex);
        _current.Logs.Catalog.Append(firstIndex, _edit.CatalogChanges, static change => change);
        StateTables tables = _edit.Freeze();
        _current.Logs.Imports.Append(firstIndex, _edit.ImportChanges, static change => change);
        var state = new ClusterState(tables, _current.Version + 1, _current, lastIndex);
        lock (_publishing)
        {
            WriteResults.Commit();
            Volatile.Write(ref _current, state);
        }

        Watches.Publish(_edit.Changes, state.Version, lastIndex);
        WriteResults.ReportSizes();
        _edit.NextBatch();
    }
}

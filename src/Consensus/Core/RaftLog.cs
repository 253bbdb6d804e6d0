using Consul.Fast.Net;

namespace Consul.Fast.Consensus.Core;

/// <summary>
/// The core's view of the log: its bounds, the term of every entry, the newest configuration and the hard state. Each is tracked both as
/// current and as of the last completed write. Entries pass through to the writer; only entries still in use stay in memory.
/// </summary>
internal sealed class RaftLog
{
    /// <summary>
    /// The minimum disk throughput expected of a leader, in bytes per second. Gives large writes more time before they count as stalled.
    /// </summary>
    private const long DiskSpeedMin = 16 << 20;

    private readonly RaftOutput _output;
    private readonly EntryRing _cache = new();
    private readonly Queue<Inflight> _inflight = new();
    private View _view;
    private View _durable;
    private HardState _hardState;
    private HardState _durableHardState;
    private long _lastWrite;
    private ulong _truncatedFrom;
    private long _pendingBytes;
    private TimeSpan _lastDue;
    private bool _hardStateLost;

    /// <summary>
    /// ID of the write that deletes the log which a snapshot replaced. If that write fails, the next one takes over. New entries must not
    /// extend a log that conflicts with the snapshot, because the next start would discard them with it.
    /// </summary>
    private long _resetWrite;

    public RaftLog(RecoveredState state, RaftOutput output)
    {
        _output = output;
        _view = new View(state.Terms, state.LastIndex, state.Latest);
        _durable = _view;
        _hardState = state.HardState;
        _durableHardState = state.HardState;
        SnapshotIndex = state.SnapshotIndex;
        SnapshotTerm = state.SnapshotTerm;
        FirstIndex = state.LastIndex > state.SnapshotIndex ? state.FirstIndex : state.SnapshotIndex + 1;
        DurableIndex = state.LastIndex;
    }

    /// <summary>Oldest index in the log, one above <see cref="LastIndex"/> when it is empty.</summary>
    public ulong FirstIndex { get; private set; }

    /// <summary>Newest index in log or snapshot, durable or not.</summary>
    public ulong LastIndex => _view.LastIndex;

    public ulong LastTerm => LastIndex == SnapshotIndex ? SnapshotTerm : _view.Terms.TermAt(LastIndex);

    /// <summary>All entries up to this index are on disk and will not be replaced by an in-flight write.</summary>
    public ulong DurableIndex { get; private set; }

    /// <summary>Entries up to this index must never be truncated. Set by the core.</summary>
    public ulong CommitIndex { get; set; }

    public ulong SnapshotIndex { get; private set; }

    public ulong SnapshotTerm { get; private set; }

    public ConfigurationPoint Latest => _view.Latest;

    public HardState HardState => _hardState;

    /// <summary>Incremented on every failed write.</summary>
    public int Generation { get; private set; }

    /// <summary>ID of the write that makes all current state durable.</summary>
    public long CurrentWrite => HasPending ? _lastWrite + 1 : _lastWrite;

    /// <summary>ID of the write that makes term and vote durable.</summary>
    public long HardStateWrite { get; private set; }

    /// <summary>ID of the newest write that has completed or failed.</summary>
    public long SettledWrite { get; private set; }

    /// <summary>When the oldest in-flight write was expected to complete; null if no write is in flight.</summary>
    public TimeSpan? OldestWriteDue => _inflight.TryPeek(out Inflight oldest) ? oldest.DueAt : null;

    private bool HasPending => _output.Entries.Count > 0 || _output.HardState is not null || _output.ResetLog;

    /// <summary>Gets the term of an entry. Returns false if the index is past the end of the log or has been compacted.</summary>
    public bool TryTermAt(ulong index, out ulong term)
    {
        term = 0;
        if (index == SnapshotIndex) term = SnapshotTerm;
        else if (index < FirstIndex || index > LastIndex) return false;
        else term = _view.Terms.TermAt(index);
        return true;
    }

    /// <summary>Returns an entry that is still in memory, or null.</summary>
    public LogEntry? Cached(ulong index) => _cache[index];

    /// <summary>Appends the next entry, with the configuration it contains, if any.</summary>
    public void Append(LogEntry entry, ConfigurationPoint? configuration)
    {
        _cache.Append(entry);
        _output.Entries.Add(entry);
        _pendingBytes += entry.Data.Length;
        _view = new View(_view.Terms.With(entry.Index, entry.Term), entry.Index, configuration ?? _view.Latest);
    }

    /// <summary>Deletes the entries from <paramref name="index"/> onward. The replacement entries must be appended immediately.</summary>
    public void TruncateFrom(ulong index, ConfigurationPoint committed)
    {
        Invariant.Check(index > CommitIndex, $"raft log truncated from entry {index}, but committed up to {CommitIndex}");
        _cache.DropFrom(index);
        _view = new View(_view.Terms.CutFrom(index), index - 1, _view.Latest.Index >= index ? committed : _view.Latest);
        _truncatedFrom = _truncatedFrom == 0 ? index : Math.Min(_truncatedFrom, index);
        DurableIndex = Math.Min(DurableIndex, index - 1);
    }

    public void SetHardState(HardState state)
    {
        // A peer can send the highest possible term, after which the next election wraps around.
        Invariant.Check(
            state.Term >= _hardState.Term || _hardState.Term == ulong.MaxValue,
            $"raft term decreased from {_hardState.Term} to {state.Term}");
        _hardState = state;
        _output.HardState = state;
        HardStateWrite = _lastWrite + 1;
    }

    /// <summary>Clears <see cref="HardState.IsUnproven"/>. That promises nothing, so no reply waits for the write.</summary>
    public void MarkProven()
    {
        if (_hardState.IsUnproven) _output.HardState = _hardState = _hardState with { IsUnproven = false };
    }

    /// <summary>Writes the hard state again when a failed write lost it.</summary>
    public void RetryHardState()
    {
        if (_hardStateLost) _output.HardState = _hardState;
    }

    /// <summary>Assigns the next write ID to the changes accumulated in the output.</summary>
    public void TakeWrite(TimeSpan now)
    {
        if (!HasPending || _output.WriteId != 0) return;
        if (_hardStateLost) _output.HardState = _hardState;
        _hardStateLost = false;
        _output.WriteId = ++_lastWrite;
        _output.ResetLog |= _resetWrite == _lastWrite;
        _output.WriteGeneration = Generation;
        TimeSpan begun = _inflight.Count > 0 && _lastDue > now ? _lastDue : now;
        _lastDue = begun + TimeSpan.FromTicks(_pendingBytes * TimeSpan.TicksPerSecond / DiskSpeedMin);
        _inflight.Enqueue(new Inflight(_lastWrite, _lastDue, _view, _hardState, _truncatedFrom));
        _truncatedFrom = 0;
        _pendingBytes = 0;
    }

    /// <summary>Marks all writes up to <paramref name="id"/> as durable.</summary>
    public void Complete(long id)
    {
        bool any = false;
        while (_inflight.TryPeek(out Inflight write) && write.Id <= id)
        {
            _inflight.Dequeue();
            _durable = write.View;
            _durableHardState = write.HardState;
            SettledWrite = write.Id;
            any = true;
        }

        if (!any) return;
        DurableIndex = _durable.LastIndex;
        if (_truncatedFrom != 0) DurableIndex = Math.Min(DurableIndex, _truncatedFrom - 1);
        foreach (Inflight write in _inflight)
        {
            if (write.TruncatedFrom != 0) DurableIndex = Math.Min(DurableIndex, write.TruncatedFrom - 1);
        }
    }

    /// <summary>
    /// Rolls the log back to the last completed write after a write, and all writes issued after it, failed. Term and vote are preserved,
    /// because they only move forward, and are included in the next write.
    /// </summary>
    public void Rewind()
    {
        _inflight.Clear();
        _output.Entries.Clear();
        _output.HardState = null;
        _output.ResetLog = false;
        _output.WriteId = 0;
        _truncatedFrom = 0;
        _pendingBytes = 0;
        _view = _durable;
        _cache.Clear();
        DurableIndex = _durable.LastIndex;
        Generation++;
        if (_resetWrite > SettledWrite) _resetWrite = _lastWrite + 1;
        SettledWrite = _lastWrite;
        _hardStateLost = _hardState != _durableHardState;
        bool isPromiseLost = _hardState != _durableHardState with { IsUnproven = _hardState.IsUnproven };
        HardStateWrite = isPromiseLost ? _lastWrite + 1 : _lastWrite;
    }

    /// <summary>Replaces the whole log with a durable snapshot.</summary>
    public void ResetTo(ulong index, ulong term, ConfigurationPoint configuration)
    {
        SnapshotIndex = index;
        SnapshotTerm = term;
        FirstIndex = index + 1;
        _cache.Clear();
        _output.Entries.Clear();
        _output.ResetLog = true;
        _resetWrite = _lastWrite + 1;
        _truncatedFrom = 0;
        _pendingBytes = 0;
        _view = new View(TermSpans.Empty, index, configuration);
        _durable = _view;
        DurableIndex = index;
        for (int left = _inflight.Count; left > 0; left--)
        {
            _inflight.Enqueue(_inflight.Dequeue() with { View = _view, TruncatedFrom = 0 });
        }
    }

    /// <summary>Records a new snapshot and removes the entries below <paramref name="firstRetained"/>.</summary>
    public void Compact(ulong snapshotIndex, ulong snapshotTerm, ulong firstRetained)
    {
        SnapshotIndex = snapshotIndex;
        SnapshotTerm = snapshotTerm;
        if (firstRetained <= FirstIndex) return;
        Invariant.Check(
            firstRetained - 1 <= snapshotIndex,
            $"raft log compacted up to entry {firstRetained - 1}, but the snapshot ends at {snapshotIndex}");
        FirstIndex = firstRetained;
        _cache.DropBefore(firstRetained);
        _view = _view with { Terms = _view.Terms.CutBefore(firstRetained) };
        _durable = _durable with { Terms = _durable.Terms.CutBefore(firstRetained) };
    }

    /// <summary>Evicts cached entries up to <paramref name="last"/>, retaining as many of the newest as the limits allow.</summary>
    public void Release(ulong last, int maxCount, long maxBytes) => _cache.Trim(last, maxCount, maxBytes);

    /// <summary>
    /// Returns the first index with the same term as the entry at <paramref name="index"/>. That entry may have been compacted.
    /// </summary>
    public ulong SpanStart(ulong index) => _view.Terms.GetStart(index);

    private readonly record struct View(TermSpans Terms, ulong LastIndex, ConfigurationPoint Latest);

    private readonly record struct Inflight(long Id, TimeSpan DueAt, View View, HardState HardState, ulong TruncatedFrom);
}

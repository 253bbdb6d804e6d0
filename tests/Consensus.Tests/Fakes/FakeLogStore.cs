namespace Consul.Fast.Consensus.Tests.Fakes;

/// <summary>An in-memory log whose syncs can be blocked, delayed or made to fail. Tracks which entries would survive a crash.</summary>
internal sealed class FakeLogStore : ILogStore
{
    private readonly Lock _lock = new();
    private readonly ManualResetEventSlim _open = new(true);
    private readonly List<LogEntry> _entries = [];
    private readonly List<LogEntry> _durable = [];
    private HardState _durableHardState = new(0, 0, "");

    /// <summary>The number of leading entries that match <see cref="_durable"/>.</summary>
    private int _retained;

    /// <summary>While set, syncs throw an exception with this message.</summary>
    public string? SyncError { get; set; }

    public int Syncs { get; private set; }

    public int SyncsStarted { get; private set; }

    public ulong FirstIndex { get { lock (_lock) return _entries.Count == 0 ? 0 : _entries[0].Index; } }

    public ulong LastIndex { get { lock (_lock) return _entries.Count == 0 ? 0 : _entries[^1].Index; } }

    public ulong DurableLastIndex { get { lock (_lock) return _durable.Count == 0 ? 0 : _durable[^1].Index; } }

    public HardState HardState { get; private set; } = new(0, 0, "");

    public void HoldSyncs() => _open.Reset();

    public void ReleaseSyncs() => _open.Set();

    /// <summary>Returns the log as it would be after a crash, without unsynced writes.</summary>
    public FakeLogStore Crash()
    {
        FakeLogStore log = new() { HardState = _durableHardState, _durableHardState = _durableHardState };
        lock (_lock)
        {
            log._entries.AddRange(_durable);
            log._durable.AddRange(_durable);
            log._retained = _durable.Count;
        }

        return log;
    }

    public void Append(ReadOnlySpan<LogEntry> entries)
    {
        lock (_lock)
        {
            foreach (LogEntry entry in entries)
            {
                if (_entries.Count > 0)
                {
                    ulong last = _entries[^1].Index;
                    if (entry.Index > last + 1) throw new InvalidOperationException($"gap before {entry.Index}, last {last}");
                    int keep = entry.Index <= _entries[0].Index ? 0 : (int)(entry.Index - _entries[0].Index);
                    _entries.RemoveRange(keep, _entries.Count - keep);
                    _retained = Math.Min(_retained, keep);
                }

                _entries.Add(entry);
            }
        }
    }

    public void SetHardState(HardState state) => HardState = state;

    public void Sync()
    {
        SyncsStarted++;
        _open.Wait();
        lock (_lock)
        {
            if (SyncError is { } error)
            {
                _entries.RemoveRange(_retained, _entries.Count - _retained);
                _entries.AddRange(_durable[_retained..]);
                _retained = _durable.Count;
                HardState = _durableHardState;
                throw new IOException(error);
            }

            _durable.RemoveRange(_retained, _durable.Count - _retained);
            for (int i = _retained; i < _entries.Count; i++) _durable.Add(_entries[i]);
            _retained = _durable.Count;
            _durableHardState = HardState;
            Syncs++;
        }
    }

    public bool TryRead(ulong index, out LogEntry entry)
    {
        entry = null!;
        lock (_lock)
        {
            if (_entries.Count == 0 || index < _entries[0].Index || index > _entries[^1].Index) return false;
            entry = _entries[(int)(index - _entries[0].Index)];
            return true;
        }
    }

    public void TruncateHead(ulong index)
    {
        lock (_lock)
        {
            _retained -= Math.Min(_retained, _entries.TakeWhile(e => e.Index <= index).Count());
            _entries.RemoveAll(e => e.Index <= index);
            _durable.RemoveAll(e => e.Index <= index);
        }
    }

    public void Reset()
    {
        lock (_lock)
        {
            _entries.Clear();
            _retained = 0;
        }
    }

    public void Dispose() => _open.Dispose();
}

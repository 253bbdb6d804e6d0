using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// A view of the log as it will be once the current batch is durable: the retained durable entries followed by the new entries.
/// </summary>
internal sealed class PendingBatch
{
    private readonly EntryTable _durable;
    private readonly List<(LogEntry Entry, int Offset, int Length)> _added = [];
    private ulong _retainedFirst;
    private ulong _retainedLast;

    public PendingBatch(EntryTable durable)
    {
        _durable = durable;
        Discard();
    }

    /// <summary>The first index; 0 when empty.</summary>
    public ulong First => KeepsAny ? _retainedFirst : _added.Count > 0 ? _added[0].Entry.Index : 0;

    /// <summary>The last index; 0 when empty.</summary>
    public ulong Last => _added.Count > 0 ? _added[^1].Entry.Index : KeepsAny ? _retainedLast : 0;

    /// <summary>The number of retained and new entries.</summary>
    public int Count => First == 0 ? 0 : (int)(Last - First + 1);

    private bool KeepsAny => _retainedFirst != 0;

    /// <summary>Returns whether the batch retains the durable entry at this index.</summary>
    public bool KeepsDurable(ulong index) => KeepsAny && index >= _retainedFirst && index <= _retainedLast;

    /// <summary>Returns an entry added by the batch, or null.</summary>
    public LogEntry? Find(ulong index) =>
        _added.Count > 0 && index - _added[0].Entry.Index < (ulong)_added.Count ? _added[(int)(index - _added[0].Entry.Index)].Entry : null;

    /// <summary>Adds an entry, replacing any entries at or after its index.</summary>
    /// <param name="offset">Offset of the entry's record in the batch.</param>
    /// <param name="length">Length of the entry's record in bytes.</param>
    public void Add(LogEntry entry, int offset, int length)
    {
        RemoveFrom(entry.Index);
        _added.Add((entry, offset, length));
    }

    /// <summary>Removes an entry and everything before it.</summary>
    public void RemoveTo(ulong index)
    {
        if (_added.Count > 0 && index >= _added[0].Entry.Index)
            _added.RemoveRange(0, (int)Math.Min((ulong)_added.Count, index - _added[0].Entry.Index + 1));
        if (!KeepsAny || index < _retainedFirst) return;
        if (index >= _retainedLast) KeepNone();
        else _retainedFirst = index + 1;
    }

    public void Clear()
    {
        _added.Clear();
        KeepNone();
    }

    /// <summary>Drops the batch's changes and reverts to the durable entries.</summary>
    public void Discard()
    {
        _added.Clear();
        _retainedFirst = _durable.First;
        _retainedLast = _durable.Last;
    }

    /// <summary>Applies the batch's changes to the entry table once the batch is durable.</summary>
    /// <param name="batch">Address of the batch.</param>
    public void Publish(LogGeometry geometry, long batch)
    {
        if (KeepsAny)
        {
            if (_retainedLast < _durable.Last) _durable.RemoveFrom(_retainedLast + 1);
            _durable.RemoveTo(_retainedFirst - 1);
        }
        else
        {
            _durable.Clear();
        }
        foreach (var (entry, offset, length) in _added)
        {
            var address = geometry.GetAddress(batch, offset);
            _durable.TryAdd(entry.Index, new EntryLocation(address, length, (int)(address - batch)));
        }
        Discard();
    }

    private void RemoveFrom(ulong index)
    {
        if (_added.Count > 0 && index <= _added[^1].Entry.Index)
        {
            var retained = index <= _added[0].Entry.Index ? 0 : (int)(index - _added[0].Entry.Index);
            _added.RemoveRange(retained, _added.Count - retained);
        }
        if (!KeepsAny || index > _retainedLast) return;
        if (index <= _retainedFirst) KeepNone();
        else _retainedLast = index - 1;
    }

    private void KeepNone() => (_retainedFirst, _retainedLast) = (0, 0);
}

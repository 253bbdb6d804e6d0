namespace Consul.Fast.Storage.State;

/// <summary>
/// A ring of the latest changes, local to one server. The apply loop appends a batch before it publishes the batch's state. Readers take
/// no lock: they copy what they need, and then check that the writer has not evicted any of it.
/// </summary>
/// <param name="maxBytes">Bounds the size of the retained changes, and their number at one per <see cref="BytesPerSlot"/>.</param>
internal sealed class ChangeLog<T>(long maxBytes)
    where T : struct, ILoggedChange
{
    private const int BytesPerSlot = 256;

    private T[] _slots = [];
    private long _start;
    private long _end;
    private long _bytes;

    /// <summary>The log has every change with a higher index.</summary>
    private ulong _floor;

    private ulong _settledAt;

    /// <summary>The index from which states are known to continue the history that readers have seen.</summary>
    public ulong SettledAt => Volatile.Read(ref _settledAt);

    /// <summary>Returns the most changes that a log of this size retains.</summary>
    public static int GetCapacity(long maxBytes) => (int)Math.Max(1, maxBytes / BytesPerSlot);

    /// <summary>Starts the log at a snapshot. Must be called before the log is shared.</summary>
    /// <param name="index">An index after which the snapshot has no changes for this log.</param>
    /// <param name="replacesState">
    /// Whether the snapshot replaces earlier state. It may then come from another history, whose indexes overlap with those that readers
    /// hold, so the log begins only at the next command.
    /// </param>
    public void StartAt(ulong index, bool replacesState) => (_floor, _settledAt) = (index, replacesState ? ulong.MaxValue : 0);

    /// <param name="firstIndex">The index of the batch's first command.</param>
    public void Append<TChange>(ulong firstIndex, List<TChange> changes, Func<TChange, T> toEntry)
    {
        if (_settledAt == ulong.MaxValue)
        {
            Interlocked.Exchange(ref _floor, firstIndex - 1);
            Volatile.Write(ref _settledAt, firstIndex);
        }

        if (changes.Count == 0) return;
        if (_slots.Length == 0) _slots = new T[GetCapacity(maxBytes)];
        long end = _end;
        foreach (TChange change in changes)
        {
            if (end - _start == _slots.Length) EvictOldest();
            T entry = toEntry(change);
            _slots[end++ % _slots.Length] = entry;
            _bytes += entry.Size;
            while (_bytes > maxBytes) EvictOldest();
        }

        Volatile.Write(ref _end, end);
    }

    /// <summary>Evicts all changes up to an index of the last batch, so that every reader before that index must resync.</summary>
    public void EvictThrough(ulong index)
    {
        while (_start < _end && _slots[_start % _slots.Length].Index <= index) EvictOldest();
        if (_floor < index) Interlocked.Exchange(ref _floor, index);
    }

    /// <summary>Collects the matching changes after one index and up to another; see <see cref="ClusterState.TryReadKvChanges"/>.</summary>
    public bool TryRead(ulong after, ulong head, Func<T, bool> matches, long limit, List<T> found, out ulong through)
    {
        through = Math.Max(after, head);
        if (after >= head) return true;
        long end = Volatile.Read(ref _end), bytes = 0;
        for (long position = FindFirst(after, end); position < end; position++)
        {
            T entry = _slots[position % _slots.Length];
            if (entry.Index > head || entry.Index == 0) break;
            if (!matches(entry)) continue;
            if (bytes >= limit && entry.Index != found[^1].Index)
            {
                through = entry.Index - 1;
                break;
            }

            found.Add(entry);
            bytes += entry.Size;
        }

        Interlocked.MemoryBarrier();
        return after >= Volatile.Read(ref _floor);
    }

    /// <summary>Returns the position of the first change after an index. An evicted slot is empty, or newer than the last slot.</summary>
    private long FindFirst(ulong after, long end)
    {
        if (end == 0) return 0;
        ulong newest = _slots[(end - 1) % _slots.Length].Index;
        long low = Math.Max(0, end - _slots.Length), high = end;
        while (low < high)
        {
            long middle = low + ((high - low) / 2);
            ulong index = _slots[middle % _slots.Length].Index;
            if (index > after && index <= newest) high = middle;
            else low = middle + 1;
        }

        return low;
    }

    private void EvictOldest()
    {
        ref T slot = ref _slots[_start++ % _slots.Length];
        // The fence makes the new floor visible to every reader that sees the slot change.
        Interlocked.Exchange(ref _floor, slot.Index);
        _bytes -= slot.Size;
        slot = default;
    }
}

/// <summary>An entry of a <see cref="ChangeLog{T}"/>. A reader may see a torn entry, on which these members must not throw.</summary>
internal interface ILoggedChange
{
    /// <summary>The Raft index of the command. The changes of a transaction share it.</summary>
    ulong Index { get; }

    /// <summary>The approximate size of the change in bytes.</summary>
    int Size { get; }
}

/// <summary>The change logs of one lineage of states.</summary>
internal sealed class ChangeLogs(long kvBytes, long catalogBytes)
{
    public ChangeLog<KvLogEntry> Kv { get; } = new(kvBytes);

    public ChangeLog<CatalogChange> Catalog { get; } = new(catalogBytes);

    /// <summary>Separate from <see cref="Catalog"/>, so that a busy peer does not make the readers of local changes resync.</summary>
    public ChangeLog<ImportChange> Imports { get; } = new(catalogBytes);
}

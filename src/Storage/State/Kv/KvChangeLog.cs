using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// A ring of the latest KV changes, local to one server. The apply loop appends a batch before it publishes the batch's state. Readers take
/// no lock: they copy what they need, and then check that the writer has not evicted any of it.
/// </summary>
/// <param name="maxBytes">Bounds the size of the retained changes, and their number at one per <see cref="BytesPerSlot"/>.</param>
internal sealed class KvChangeLog(long maxBytes)
{
    private const int BytesPerSlot = 256;

    private KvLogEntry[] _slots = [];
    private long _start;
    private long _end;
    private long _bytes;

    /// <summary>The log has every change with a higher index.</summary>
    private ulong _floor;

    private ulong _settledAt;

    /// <summary>The index from which states are known to continue the history that readers have seen.</summary>
    public ulong SettledAt => Volatile.Read(ref _settledAt);

    /// <summary>Starts the log at a snapshot. Must be called before the log is shared.</summary>
    /// <param name="index">An index after which the snapshot has no KV changes.</param>
    /// <param name="replacesState">
    /// Whether the snapshot replaces earlier state. It may then come from another history, whose indexes overlap with those that readers
    /// hold, so the log begins only at the next command.
    /// </param>
    public void StartAt(ulong index, bool replacesState) => (_floor, _settledAt) = (index, replacesState ? ulong.MaxValue : 0);

    /// <param name="firstIndex">The index of the batch's first command.</param>
    public void Append(ulong firstIndex, List<KvChange> changes)
    {
        if (_settledAt == ulong.MaxValue)
        {
            Interlocked.Exchange(ref _floor, firstIndex - 1);
            Volatile.Write(ref _settledAt, firstIndex);
        }

        if (changes.Count == 0) return;
        if (_slots.Length == 0) _slots = new KvLogEntry[Math.Max(1, maxBytes / BytesPerSlot)];
        long end = _end;
        foreach (KvChange change in changes)
        {
            if (end - _start == _slots.Length) EvictOldest();
            var entry = new KvLogEntry(change.Index, change.Key, change.After);
            _slots[end++ % _slots.Length] = entry;
            _bytes += entry.Size;
            while (_bytes > maxBytes) EvictOldest();
        }

        Volatile.Write(ref _end, end);
    }

    /// <summary>Implements <see cref="ClusterState.TryReadKvChanges"/> for the state at <paramref name="head"/>.</summary>
    public bool TryRead(ulong after, ulong head, KvSelector selector, long limit, List<KvLogEntry> found, out ulong through)
    {
        through = Math.Max(after, head);
        if (after >= head) return true;
        long end = Volatile.Read(ref _end), bytes = 0;
        for (long position = FindFirst(after, end); position < end; position++)
        {
            KvLogEntry entry = _slots[position % _slots.Length];
            if (entry.Index > head || entry.Key is null) break;
            if (!selector.Matches(entry.Key)) continue;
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
        ref KvLogEntry slot = ref _slots[_start++ % _slots.Length];
        // The fence makes the new floor visible to every reader that sees the slot change.
        Interlocked.Exchange(ref _floor, slot.Index);
        _bytes -= slot.Size;
        slot = default;
    }
}

/// <summary>A change in the KV change log.</summary>
/// <param name="Index">The Raft index of the command. The changes of a transaction share it.</param>
/// <param name="Entry">The new entry; null if the key was deleted.</param>
public readonly record struct KvLogEntry(ulong Index, byte[] Key, DirEntry? Entry)
{
    /// <summary>The approximate size of a change, in memory or encoded.</summary>
    public int Size => SizeOf(Key, Entry);

    /// <inheritdoc cref="Size"/>
    public static int SizeOf(byte[] key, DirEntry? entry) => 128 + key.Length + (entry?.Value?.Length ?? 0);
}

/// <summary>Selects one key, or all keys with a prefix.</summary>
public readonly struct KvSelector(ReadOnlyMemory<byte> key, bool isPrefix)
{
    public ReadOnlySpan<byte> Key => key.Span;

    public bool IsPrefix => isPrefix;

    public bool Matches(ReadOnlySpan<byte> other) => isPrefix ? other.StartsWith(Key) : other.SequenceEqual(Key);
}

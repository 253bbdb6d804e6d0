namespace Consul.Fast.Consensus.Core;

/// <summary>
/// A ring buffer of consecutive log entries, by index. Holds entries that are not yet durable or applied, and recent entries that a peer
/// still needs.
/// </summary>
internal sealed class EntryRing
{
    private LogEntry?[] _slots = new LogEntry?[256];

    /// <summary>Index of the oldest entry held; meaningless while <see cref="Count"/> is 0.</summary>
    public ulong First { get; private set; }

    public int Count { get; private set; }

    /// <summary>Approximate memory used by the entries.</summary>
    public long Bytes { get; private set; }

    /// <summary>The entry at an index, or null if it is not in the ring.</summary>
    public LogEntry? this[ulong index] =>
        Count > 0 && index >= First && index - First < (ulong)Count ? _slots[Slot(index)] : null;

    /// <summary>Appends the next entry. A non-consecutive index clears the ring first.</summary>
    public void Append(LogEntry entry)
    {
        if (Count == 0 || entry.Index != First + (ulong)Count)
        {
            Clear();
            First = entry.Index;
        }

        if (Count == _slots.Length) Grow();
        _slots[Slot(entry.Index)] = entry;
        Count++;
        Bytes += GetSize(entry);
    }

    /// <summary>Drops the oldest entries, up to <paramref name="last"/>, while the ring exceeds the limits.</summary>
    public void Trim(ulong last, int maxCount, long maxBytes)
    {
        while (Count > 0 && First <= last && (Count > maxCount || Bytes > maxBytes)) DropFirst();
    }

    /// <summary>Returns an entry's size in memory, which also approximates its size on the wire.</summary>
    public static int GetSize(LogEntry entry) => entry.Data.Length + entry.Extensions.Length + 96;

    public void DropBefore(ulong index)
    {
        while (Count > 0 && First < index) DropFirst();
    }

    public void DropFrom(ulong index)
    {
        while (Count > 0 && First + (ulong)Count > index)
        {
            Count--;
            int slot = Slot(First + (ulong)Count);
            Bytes -= GetSize(_slots[slot]!);
            _slots[slot] = null;
        }
    }

    public void Clear()
    {
        if (Count > 0) Array.Clear(_slots);
        Count = 0;
        Bytes = 0;
    }

    private void DropFirst()
    {
        int slot = Slot(First);
        Bytes -= GetSize(_slots[slot]!);
        _slots[slot] = null;
        First++;
        Count--;
    }

    private int Slot(ulong index) => (int)(index & (ulong)(_slots.Length - 1));

    private void Grow()
    {
        var grown = new LogEntry?[_slots.Length * 2];
        for (ulong index = First; index < First + (ulong)Count; index++)
        {
            grown[(int)(index & (ulong)(grown.Length - 1))] = _slots[Slot(index)];
        }

        _slots = grown;
    }
}

using System.Buffers.Binary;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The bounds of a <see cref="WriteResultQueue"/>. They are part of the state level: all servers must agree.</summary>
/// <param name="Bytes">The total size of the encoded results.</param>
internal sealed record WriteResultLimits(int Count, long Bytes, TimeSpan Age);

/// <summary>
/// The retained results of one kind of write ID. The rows are stored in a table by sequence number, and all indexes are derived from that
/// table. Below <see cref="WriteId.OwnerLevel"/>, a full queue evicts its oldest rows. From that level on, the owner with the largest share
/// of the exceeded limit gives way, and the limit on bytes evicts only values, so that their writes are still recognized. Not thread safe.
/// </summary>
internal sealed class WriteResultQueue(GenericTable<WriteResult> table, WriteResultLimits limits)
{
    /// <summary>Limits the work that one command does for the expired rows of an earlier burst.</summary>
    private const int ExpiriesPerCommand = 64;

    /// <summary>The milliseconds that a write may spend in transit, which <see cref="WriteId.Age"/> does not include.</summary>
    private const long TransitAllowance = 2000;

    /// <summary>A smaller index is not shrunk.</summary>
    private const int RetainedCapacity = 4096;

    private readonly Dictionary<UInt128, LinkedListNode<WriteResult>> _byId = [];

    /// <summary>Oldest first.</summary>
    private readonly LinkedList<WriteResult> _rows = new();
    private readonly OwnerShares _rowShares = new(static _ => 1);

    /// <summary>Covers the values that are longer than the marker that would replace them.</summary>
    private readonly OwnerShares _byteShares = new(static row => (row.Value?.Length ?? 0) - WriteResultValue.Evicted.Length);
    private long _bytes;

    public int Count => _rows.Count;

    /// <summary>Null if the queue is empty. The newest row is never evicted.</summary>
    public WriteResult? Newest => _rows.Last?.Value;

    public static byte[] GetKey(WriteResult row)
    {
        byte[] key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, row.Sequence);
        return key;
    }

    public WriteResult? Find(WriteId id) => _byId.GetValueOrDefault(new UInt128(id.High, id.Low))?.Value;

    /// <summary>Returns whether the row of an earlier attempt of the write may have been evicted.</summary>
    public bool MayHaveEvicted(WriteId id, long clock)
    {
        if (id.Age <= 0 || _rows.First?.Value is not { } oldest) return false;
        long firstAttempt = clock - id.Age - TransitAllowance;
        // An attempt from before the level was raised had no owner.
        return (oldest.Sequence > 1 && oldest.Clock >= firstAttempt) || HasGap(id.Owner) || HasGap(owner: 0);

        bool HasGap(ulong owner) => _rowShares.FindOldest(owner)?.Value is { FollowsGap: true } row && row.Clock >= firstAttempt;
    }

    public void Load(StateTables tables)
    {
        _byId.Clear();
        _rows.Clear();
        _rowShares.Clear();
        _byteShares.Clear();
        _bytes = 0;
        foreach (ByteMapEntry<WriteResult> entry in tables.Generic.Get(table).All()) Track(entry.Value);
    }

    /// <remarks>Nothing watches these rows, so they are written without recording a change.</remarks>
    public void Add(StateEdit edit, WriteResult row)
    {
        edit.Rows(table).Set(GetKey(row), row);
        Track(row);
    }

    /// <summary>Evicts what exceeds the limits. The last expired row stays, to show how far back the queue is complete.</summary>
    /// <param name="isFair">Whether the state has <see cref="WriteId.OwnerLevel"/>.</param>
    public void Trim(StateEdit edit, long clock, bool isFair)
    {
        long expired = clock - (long)limits.Age.TotalMilliseconds;
        for (int evicted = 0; _rows.First is { Next.Value: { } next } oldest; evicted++)
        {
            bool mustYield = !isFair && (_rows.Count > limits.Count || _bytes > limits.Bytes);
            if (!mustYield && (evicted >= ExpiriesPerCommand || next.Clock > expired)) break;
            Evict(edit, oldest);
        }

        while (isFair && _rows.Count > limits.Count) Evict(edit, _rowShares.OldestOfLargest);
        while (isFair && _bytes > limits.Bytes) EvictValue(edit, _byteShares.OldestOfLargest);
        if (_byId.Capacity > Math.Max(RetainedCapacity, 8 * _byId.Count)) _byId.TrimExcess();
    }

    /// <summary>Removes a row that is the oldest of its owner.</summary>
    private void Evict(StateEdit edit, LinkedListNode<WriteResult> node)
    {
        WriteResult row = node.Value;
        bool leavesGap = node != _rows.First;
        edit.Rows(table).Remove(GetKey(row));
        _byId.Remove(new UInt128(row.High, row.Low));
        _rows.Remove(node);
        _rowShares.Remove(row);
        _byteShares.Remove(row);
        _bytes -= row.Value?.Length ?? 0;
        // An owner's only row is evicted only if it is the oldest of all.
        if (leavesGap && _rowShares.FindOldest(row.Owner) is { } next) Replace(edit, next, next.Value with { FollowsGap = true });
    }

    private void EvictValue(StateEdit edit, LinkedListNode<WriteResult> node)
    {
        _byteShares.Remove(node.Value);
        _bytes -= node.Value.Value!.Length - WriteResultValue.Evicted.Length;
        Replace(edit, node, node.Value with { Value = WriteResultValue.Evicted });
    }

    private void Replace(StateEdit edit, LinkedListNode<WriteResult> node, WriteResult row) =>
        edit.Rows(table).Set(GetKey(row), node.Value = row);

    private void Track(WriteResult row)
    {
        LinkedListNode<WriteResult> node = _rows.AddLast(row);
        _byId[new UInt128(row.High, row.Low)] = node;
        _rowShares.Add(node);
        _byteShares.Add(node);
        _bytes += row.Value?.Length ?? 0;
    }
}

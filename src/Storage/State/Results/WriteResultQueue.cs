using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>The bounds of a <see cref="WriteResultQueue"/>. They are part of the state level: all servers must agree.</summary>
/// <param name="Bytes">The total size of the encoded results.</param>
internal sealed record WriteResultLimits(int Count, long Bytes, TimeSpan Age)
{
    /// <summary>Replaces <see cref="Bytes"/> from <see cref="WriteId.OwnerLevel"/> on. It evicts no row, so servers may differ.</summary>
    public long ValueBytes { get; init; } = Bytes;
}

/// <summary>
/// The retained results of one kind of write ID, in the order of their sequence numbers. All indexes are derived from the rows. Below
/// <see cref="WriteId.OwnerLevel"/>, a full queue evicts its oldest rows. From that level on, the owner with the largest share of the
/// exceeded limit gives way, and the limit on bytes evicts only values, so that their writes are still recognized. Not thread safe.
/// </summary>
internal sealed class WriteResultQueue
{
    private const int None = WriteResultList.None;

    /// <summary>Limits the work that one command does for the expired rows of an earlier burst.</summary>
    private const int ExpiriesPerCommand = 64;

    /// <summary>The milliseconds that a write may spend in transit, which <see cref="WriteId.Age"/> does not include.</summary>
    private const long TransitAllowance = 2000;

    /// <summary>A smaller queue is not shrunk.</summary>
    private const int RetainedCapacity = 4096;

    private readonly WriteResultLimits _limits;
    private readonly WriteResultList _rows = new();
    private readonly Dictionary<UInt128, int> _slotsById = [];
    private readonly OwnerShares _rowShares;

    /// <summary>Covers the values that are longer than the marker that would replace them.</summary>
    private readonly OwnerShares _byteShares;

    /// <summary>The rows that were evicted or replaced since the last <see cref="Commit"/>, as they were before each change.</summary>
    private readonly List<WriteResult> _undo = [];
    private ulong _committedSequence;
    private long _bytes;

    /// <param name="rows">The committed rows, oldest first.</param>
    public WriteResultQueue(WriteResultLimits limits, IEnumerable<WriteResult> rows)
    {
        (_limits, _rowShares, _byteShares) = (limits, new OwnerShares(_rows), new OwnerShares(_rows));
        foreach (WriteResult row in rows) Add(row);
        Commit();
    }

    public int Count => _rows.Count;

    /// <summary>The default value if the queue is empty. The newest row is never evicted.</summary>
    public WriteResult Newest => _rows.Last == None ? default : _rows[_rows.Last];

    /// <summary>Whether the queue holds the memory of many more rows than it has. Only a <see cref="CopyCommitted"/> is smaller.</summary>
    public bool IsOversized => _rows.SlotCount > Math.Max(RetainedCapacity, 8 * _rows.Count);

    /// <summary>The clock from which <see cref="Trim"/> evicts the next row by its age. The queue must have two rows.</summary>
    public long NextExpiry => _rows[_rows.GetNext(_rows.First)].Clock + (long)_limits.Age.TotalMilliseconds;

    public bool TryFind(WriteId id, out WriteResult row)
    {
        bool isFound = _slotsById.TryGetValue(new UInt128(id.High, id.Low), out int slot);
        row = isFound ? _rows[slot] : default;
        return isFound;
    }

    /// <summary>Returns whether the row of an earlier attempt of the write may have been evicted.</summary>
    public bool MayHaveEvicted(WriteId id, long clock)
    {
        if (id.Age <= 0 || _rows.Count == 0) return false;
        long firstAttempt = clock - id.Age - TransitAllowance;
        WriteResult oldest = _rows[_rows.First];
        // An attempt from before the level was raised had no owner.
        return (oldest.Sequence > 1 && oldest.Clock >= firstAttempt) || HasGap(id.Owner) || HasGap(owner: 0);

        bool HasGap(ulong owner) =>
            _rowShares.FindOldest(owner) is not None and int slot && _rows[slot].FollowsGap && _rows[slot].Clock >= firstAttempt;
    }

    /// <summary>Adds a row with a higher sequence number than all others.</summary>
    public void Add(in WriteResult row)
    {
        int slot = _rows.Append(row);
        _slotsById[new UInt128(row.High, row.Low)] = slot;
        _rowShares.Add(slot, weight: 1);
        _byteShares.Add(slot, GetEvictableBytes(row));
        _bytes += row.Value?.Length ?? 0;
    }

    /// <summary>Evicts what exceeds the limits. The last expired row stays, to show how far back the queue is complete.</summary>
    /// <param name="isFair">Whether the state has <see cref="WriteId.OwnerLevel"/>.</param>
    public void Trim(long clock, bool isFair)
    {
        for (int evicted = 0; _rows.Count > 1; evicted++)
        {
            bool mustYield = !isFair && (_rows.Count > _limits.Count || _bytes > _limits.Bytes);
            if (!mustYield && (evicted >= ExpiriesPerCommand || NextExpiry > clock)) break;
            Evict(_rows.First);
        }

        while (isFair && _rows.Count > _limits.Count) Evict(_rowShares.OldestOfLargest);
        while (isFair && _bytes > _limits.ValueBytes) EvictValue(_byteShares.OldestOfLargest);
    }

    /// <summary>Makes the changes so far visible to <see cref="CaptureCommitted"/>.</summary>
    public void Commit()
    {
        _committedSequence = Newest.Sequence;
        _undo.Clear();
        if (_undo.Capacity > RetainedCapacity) _undo.Capacity = RetainedCapacity;
    }

    /// <summary>Returns the rows as of the last <see cref="Commit"/>, oldest first. Any thread may enumerate the result.</summary>
    public IEnumerable<WriteResult> CaptureCommitted()
    {
        IEnumerable<WriteResult> rows = _rows.Freeze();
        // A row's first entry in the undo list is its committed version.
        if (_undo.Count > 0) rows = _undo.ToArray().Concat(rows).DistinctBy(static row => row.Sequence).OrderBy(static row => row.Sequence);
        ulong committed = _committedSequence;
        return rows.TakeWhile(row => row.Sequence <= committed);
    }

    public WriteResultQueue CopyCommitted() => new(_limits, CaptureCommitted());

    private static int GetEvictableBytes(in WriteResult row) => (row.Value?.Length ?? 0) - WriteResultValue.Evicted.Length;

    /// <summary>Removes a row that is the oldest of its owner.</summary>
    private void Evict(int slot)
    {
        WriteResult row = _rows[slot];
        bool leavesGap = slot != _rows.First;
        _undo.Add(row);
        _slotsById.Remove(new UInt128(row.High, row.Low));
        _rowShares.Remove(slot, weight: 1);
        _byteShares.Remove(slot, GetEvictableBytes(row));
        _rows.Remove(slot);
        _bytes -= row.Value?.Length ?? 0;
        // An owner's only row is evicted only if it is the oldest of all.
        if (leavesGap && _rowShares.FindOldest(row.Owner) is not None and int next) Replace(next, _rows[next] with { FollowsGap = true });
    }

    private void EvictValue(int slot)
    {
        int bytes = GetEvictableBytes(_rows[slot]);
        _byteShares.Remove(slot, bytes);
        _bytes -= bytes;
        Replace(slot, _rows[slot] with { Value = WriteResultValue.Evicted });
    }

    private void Replace(int slot, in WriteResult row)
    {
        _undo.Add(_rows[slot]);
        _rows.Replace(slot, row);
    }
}

using System.Buffers.Binary;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The bounds of a <see cref="WriteResultQueue"/>. They are part of the state level: all servers must agree.</summary>
/// <param name="Bytes">The total size of the encoded results.</param>
internal sealed record WriteResultLimits(int Count, long Bytes, TimeSpan Age);

/// <summary>
/// The retained results of one kind of write ID, oldest first. The rows are stored in a table by sequence number, so that writes touch only
/// its two ends. The index by ID is derived from the table. Not thread safe.
/// </summary>
internal sealed class WriteResultQueue(GenericTable<WriteResult> table, WriteResultLimits limits)
{
    /// <summary>Limits the work that one command does for the expired rows of an earlier burst.</summary>
    private const int ExpiriesPerCommand = 64;

    /// <summary>The milliseconds that a write may spend in transit, which <see cref="WriteId.Age"/> does not include.</summary>
    private const long TransitAllowance = 2000;

    /// <summary>A smaller index is not shrunk.</summary>
    private const int RetainedCapacity = 4096;

    private readonly Dictionary<UInt128, WriteResult> _byId = [];

    /// <summary>The rows after <see cref="_oldest"/>.</summary>
    private readonly Queue<WriteResult> _rows = new();
    private WriteResult? _oldest;
    private long _bytes;

    public int Count => _byId.Count;

    /// <summary>Null if the queue is empty. The newest row is never evicted.</summary>
    public WriteResult? Newest { get; private set; }

    public static byte[] KeyOf(WriteResult row)
    {
        byte[] key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, row.Sequence);
        return key;
    }

    public WriteResult? Find(WriteId id) => _byId.GetValueOrDefault(new UInt128(id.High, id.Low));

    /// <summary>Returns whether the result of an earlier attempt of the write may have been evicted.</summary>
    public bool MayHaveEvicted(WriteId id, long clock) =>
        id.Age > 0 && _oldest is { Sequence: > 1 } oldest && clock - oldest.Clock - TransitAllowance <= id.Age;

    public void Load(StateTables tables)
    {
        _byId.Clear();
        _rows.Clear();
        _oldest = Newest = null;
        _bytes = 0;
        foreach (ByteMapEntry<WriteResult> entry in tables.Rare.Of(table).All()) Track(entry.Value);
    }

    /// <remarks>Nothing watches these rows, so they are written without recording a change.</remarks>
    public void Add(StateEdit edit, WriteId id, ulong caller, long clock, byte[]? value)
    {
        var row = new WriteResult
        {
            Sequence = (Newest?.Sequence ?? 0) + 1,
            High = id.High,
            Low = id.Low,
            Fingerprint = id.Fingerprint,
            Caller = caller,
            IsRetried = table == WriteResults.RetriedTable,
            Clock = clock,
            Value = value,
        };
        edit.Rows(table).Set(KeyOf(row), row);
        Track(row);
    }

    /// <summary>Evicts the rows beyond the limits. The last expired row stays, to show how far back the queue is complete.</summary>
    public void Trim(StateEdit edit, long clock)
    {
        long expired = clock - (long)limits.Age.TotalMilliseconds;
        for (int evicted = 0; _rows.TryPeek(out WriteResult? next); evicted++)
        {
            bool isFull = _rows.Count >= limits.Count || _bytes > limits.Bytes;
            if (!isFull && (evicted >= ExpiriesPerCommand || next.Clock > expired)) break;
            WriteResult oldest = _oldest!;
            edit.Rows(table).Remove(KeyOf(oldest));
            _byId.Remove(new UInt128(oldest.High, oldest.Low));
            _bytes -= oldest.Value?.Length ?? 0;
            _oldest = _rows.Dequeue();
        }

        if (_byId.Capacity <= Math.Max(RetainedCapacity, 8 * _byId.Count)) return;
        _byId.TrimExcess();
        _rows.TrimExcess();
    }

    private void Track(WriteResult row)
    {
        if (_oldest is null) _oldest = row;
        else _rows.Enqueue(row);
        _byId[new UInt128(row.High, row.Low)] = Newest = row;
        _bytes += row.Value?.Length ?? 0;
    }
}

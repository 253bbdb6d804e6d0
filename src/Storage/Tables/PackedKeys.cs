namespace Consul.Fast.Storage.Tables;

/// <summary>
/// The bytes of a node's keys, concatenated in one array. An array per key would cost the GC a cache miss for each row of each table.
/// </summary>
/// <remarks>
/// A change replaces the arrays instead of modifying them. Copies of this struct are therefore independent, and a key that was read stays
/// valid.
/// </remarks>
internal struct PackedKeys()
{
    /// <summary>A longer key gets its own array, which bounds the bytes that a change copies.</summary>
    internal const int MaxPackedLength = 256;

    private byte[] _bytes = [];

    /// <summary>For each position, the key if it is too long to be packed. Null until the node gets such a key.</summary>
    private byte[]?[]? _longKeys;

    /// <summary>The offset in <see cref="_bytes"/> at which each key ends.</summary>
    private NodeSlots<ushort> _ends;

    public int Count { get; private set; }

    public readonly ArraySegment<byte> this[int position]
    {
        get
        {
            if (_longKeys?[position] is { } longKey) return longKey;
            int start = GetStart(position);
            return new ArraySegment<byte>(_bytes, start, _ends[position] - start);
        }
    }

    /// <summary>Inserts a copy of a key.</summary>
    public void Insert(int position, ReadOnlySpan<byte> key)
    {
        byte[]? longKey = key.Length > MaxPackedLength ? key.ToArray() : null;
        if (longKey is not null || _longKeys is not null)
        {
            ReadOnlySpan<byte[]?> others = _longKeys ?? new byte[Count][];
            _longKeys = [.. others[..position], longKey, .. others[position..]];
        }

        ReadOnlySpan<byte> packed = longKey is null ? key : [];
        int start = GetStart(position);
        _bytes = [.. _bytes.AsSpan(0, start), .. packed, .. _bytes.AsSpan(start)];
        _ends.OpenGap(position, Count++);
        _ends[position] = (ushort)start;
        MoveEnds(position, packed.Length);
    }

    public void RemoveRun(int position, int length)
    {
        if (_longKeys is not null) _longKeys = [.. _longKeys.AsSpan(0, position), .. _longKeys.AsSpan(position + length)];
        int start = GetStart(position), end = GetStart(position + length);
        _bytes = [.. _bytes.AsSpan(0, start), .. _bytes.AsSpan(end)];
        _ends.CloseGap(position, length, Count);
        Count -= length;
        MoveEnds(position, start - end);
    }

    private readonly int GetStart(int position) => position == 0 ? 0 : _ends[position - 1];

    private void MoveEnds(int position, int distance)
    {
        for (int i = position; i < Count; i++) _ends[i] = (ushort)(_ends[i] + distance);
    }
}

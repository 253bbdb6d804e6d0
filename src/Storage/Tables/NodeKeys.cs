using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// The sorted keys of a <see cref="ByteMapNode"/>. Copies of a node share this object until one of them adds or removes a key, which most
/// nodes on a write path do not.
/// </summary>
/// <remarks>
/// The keys are in another object, so reading one costs a cache miss. This class therefore stores the keys' common prefix inline, plus the
/// next eight bytes of each key as an integer (its head). A search compares the heads and reads a key only when they are equal.
/// </remarks>
/// <param name="owner">The edit that may modify the keys.</param>
internal sealed class NodeKeys(long owner)
{
    /// <summary>The maximum length of the inline prefix; a longer common prefix is read from the first key.</summary>
    private const int StartMax = 32;

    private long _owner = owner;
    private int _shared;
    private Start _start;

    /// <summary>The head of each key. Unused slots hold the maximum value.</summary>
    private NodeSlots<ulong> _heads;
    private PackedKeys _keys = new();

    public int Count => _keys.Count;

    public ArraySegment<byte> this[int position] => _keys[position];

    public NodeKeys EditableBy(long owner)
    {
        if (_owner == owner) return this;
        var copy = (NodeKeys)MemberwiseClone();
        copy._owner = owner;
        return copy;
    }

    /// <summary>Returns the position of the first key that is not less than <paramref name="key"/>.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        ReadOnlySpan<byte> shared = _shared <= StartMax ? _start[.._shared] : _keys[0].AsSpan(0, _shared);
        if (key.StartsWith(shared)) return Search(key, out found);
        found = false;
        return key.SequenceCompareTo(shared) < 0 ? 0 : Count;
    }

    /// <summary>Returns the position of the child that would contain <paramref name="key"/>.</summary>
    public int GetChild(ReadOnlySpan<byte> key)
    {
        int position = LowerBound(key, out bool found);
        return found || position == 0 ? position : position - 1;
    }

    /// <summary>
    /// Searches for a key. The position is valid only if the key has the common prefix; <paramref name="found"/> is always valid.
    /// </summary>
    public int Search(ReadOnlySpan<byte> key, out bool found)
    {
        ReadOnlySpan<ulong> heads = _heads[..Count];
        ulong head = GetHead(key, _shared);
        int low = CountBelow(head);
        int high = low;
        while (high < heads.Length && heads[high] == head) high++;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            int order = _keys[middle].AsSpan().SequenceCompareTo(key);
            if (order == 0)
            {
                found = true;
                return middle;
            }

            if (order < 0) low = middle + 1;
            else high = middle;
        }

        found = false;
        return low;
    }

    /// <summary>Returns the end of the run of keys that begins at <paramref name="position"/> and has <paramref name="prefix"/>.</summary>
    public int GetEnd(ReadOnlySpan<byte> prefix, int position)
    {
        if (position < Count && _keys[Count - 1].AsSpan().StartsWith(prefix)) return Count;
        while (position < Count && _keys[position].AsSpan().StartsWith(prefix)) position++;
        return position;
    }

    /// <summary>Replaces a key; the new key must preserve the sort order.</summary>
    public void Set(int position, ReadOnlySpan<byte> key)
    {
        RemoveRun(position, 1);
        Insert(position, key);
    }

    public void Insert(int position, ReadOnlySpan<byte> key)
    {
        _heads.OpenGap(position, Count);
        _keys.Insert(position, key);
        if (Count > 1 && key.CommonPrefixLength(_keys[position == 0 ? 1 : 0]) >= _shared) _heads[position] = GetHead(key, _shared);
        else ReadHeads();
    }

    public void RemoveRun(int position, int length)
    {
        _heads.CloseGap(position, length, Count);
        _keys.RemoveRun(position, length);
        _heads[Count..].Fill(ulong.MaxValue);
    }

    /// <summary>Appends the keys of <paramref name="other"/>, starting at <paramref name="start"/>.</summary>
    public void Append(NodeKeys other, int start)
    {
        for (int i = start; i < other.Count; i++) _keys.Insert(Count, other[i]);
        ReadHeads();
    }

    /// <summary>
    /// Counts the smaller heads without branching, to avoid mispredictions: first selects a quarter, then counts within it.
    /// </summary>
    private int CountBelow(ulong head)
    {
        int start = 4 * (Below(3) + Below(7) + Below(11));
        return start + Below(start) + Below(start + 1) + Below(start + 2) + Below(start + 3);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        int Below(int position) => _heads[position] < head ? 1 : 0;
    }

    private void ReadHeads()
    {
        _shared = _keys[0].AsSpan().CommonPrefixLength(_keys[Count - 1]);
        _keys[0].AsSpan(0, Math.Min(_shared, StartMax)).CopyTo(_start);
        for (int i = 0; i < Count; i++) _heads[i] = GetHead(_keys[i], _shared);
        _heads[Count..].Fill(ulong.MaxValue);
    }

    /// <summary>Reads eight bytes as a big-endian integer, padded with zeros past the end of the key.</summary>
    private static ulong GetHead(ReadOnlySpan<byte> key, int start)
    {
        int length = key.Length - start;
        if (length >= sizeof(ulong)) return BinaryPrimitives.ReadUInt64BigEndian(key[start..]);
        if (length <= 0) return 0;
        int missing = 8 * (sizeof(ulong) - length);
        if (key.Length >= sizeof(ulong)) return BinaryPrimitives.ReadUInt64BigEndian(key[^sizeof(ulong)..]) << missing;
        ulong head = 0;
        foreach (byte each in key[start..]) head = (head << 8) | each;
        return head << missing;
    }

    [InlineArray(StartMax)]
    private struct Start
    {
        private byte _first;
    }
}

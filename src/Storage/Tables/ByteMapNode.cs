using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A node of a <see cref="ByteMap{TValue}"/>. It may be changed only through the edit whose number it carries; from the
/// moment that edit is frozen it is immutable.
/// </summary>
/// <remarks>
/// Each key is an object of its own, and reading one costs a cache miss. So the node itself holds a number for each: the eight
/// bytes behind those that all its keys share. A search compares these, and looks at a key only where they are equal.
/// </remarks>
internal abstract class ByteMapNode(long owner)
{
    /// <summary>
    /// Entries per node. A write copies a path of nodes, which the collector then moves and marks, so more would make writes
    /// slower; fewer would make the way to a key longer.
    /// </summary>
    public const int Capacity = 16;

    /// <summary>Below this a node is merged with a neighbour if both fit into one.</summary>
    public const int MinCount = Capacity / 4;

    private int _shared;
    private Places<ulong> _heads;
    private Places<byte[]> _keys;

    public long Owner { get; protected set; } = owner;

    public int Count { get; protected set; }

    /// <summary>In a leaf the keys; in an inner node a lower bound of each child's keys.</summary>
    public ReadOnlySpan<byte[]> Keys => _keys;

    /// <summary>Position of the first key that is not less than <paramref name="key"/>.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        ReadOnlySpan<byte> shared = _keys[0].AsSpan(0, _shared);
        if (key.StartsWith(shared)) return Search(key, out found);
        found = false;
        return key.SequenceCompareTo(shared) < 0 ? 0 : Count;
    }

    /// <summary>Position of the child that holds <paramref name="key"/> if anything does.</summary>
    public int ChildOf(ReadOnlySpan<byte> key)
    {
        int position = LowerBound(key, out bool found);
        return found || position == 0 ? position : position - 1;
    }

    /// <summary>Position of a key that begins with what all keys share; for others only <paramref name="found"/> is right.</summary>
    public int Search(ReadOnlySpan<byte> key, out bool found)
    {
        ReadOnlySpan<ulong> heads = _heads[..Count];
        ulong head = HeadOf(key, _shared);
        int low = 0;
        // Without branches, so that the processor reads ahead.
        foreach (ulong each in heads) low += each < head ? 1 : 0;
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

    /// <summary>Position behind the keys from <paramref name="position"/> on that start with <paramref name="prefix"/>.</summary>
    public int EndOf(ReadOnlySpan<byte> prefix, int position)
    {
        if (position < Count && _keys[Count - 1].AsSpan().StartsWith(prefix)) return Count;
        while (position < Count && _keys[position].AsSpan().StartsWith(prefix)) position++;
        return position;
    }

    /// <summary>Replaces a key by one that keeps the order.</summary>
    public void SetKey(int position, byte[] key)
    {
        _keys[position] = key;
        if (Count > 1 && key.AsSpan().CommonPrefixLength(_keys[position == 0 ? 1 : 0]) >= _shared) _heads[position] = HeadOf(key, _shared);
        else ReadHeads();
    }

    protected void InsertKey(int position, byte[] key)
    {
        OpenGap<byte[]>(_keys, position, Count);
        OpenGap<ulong>(_heads, position, Count);
        Count++;
        SetKey(position, key);
    }

    protected void RemoveKeys(int position, int length)
    {
        CloseGap<byte[]>(_keys, position, length, Count);
        CloseGap<ulong>(_heads, position, length, Count);
        Count -= length;
    }

    protected void AppendKeys(ReadOnlySpan<byte[]> keys)
    {
        keys.CopyTo(_keys[Count..]);
        Count += keys.Length;
        ReadHeads();
    }

    protected static void OpenGap<T>(Span<T> places, int position, int count) => places[position..count].CopyTo(places[(position + 1)..]);

    /// <summary>Clears the places that become free, so that nothing is kept alive.</summary>
    protected static void CloseGap<T>(Span<T> places, int position, int length, int count)
    {
        places[(position + length)..count].CopyTo(places[position..]);
        places[(count - length)..count].Clear();
    }

    private void ReadHeads()
    {
        _shared = _keys[0].AsSpan().CommonPrefixLength(_keys[Count - 1]);
        for (int i = 0; i < Count; i++) _heads[i] = HeadOf(_keys[i], _shared);
    }

    /// <summary>Eight bytes as a number in their order; zeros stand for those behind the end.</summary>
    private static ulong HeadOf(ReadOnlySpan<byte> key, int start)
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

    /// <summary>One place for each entry, inside the node.</summary>
    [InlineArray(Capacity)]
    protected struct Places<T>
    {
        private T _first;
    }
}

/// <summary>A node with what belongs to its keys: values in a leaf, children in an inner node.</summary>
internal sealed class ByteMapNode<TItem>(long owner) : ByteMapNode(owner)
{
    private Places<TItem> _items;

    public Span<TItem> Items => _items;

    public ByteMapNode<TItem> EditableBy(long owner)
    {
        if (Owner == owner) return this;
        var copy = (ByteMapNode<TItem>)MemberwiseClone();
        copy.Owner = owner;
        return copy;
    }

    public void Insert(int position, byte[] key, TItem item)
    {
        OpenGap(Items, position, Count);
        _items[position] = item;
        InsertKey(position, key);
    }

    public void RemoveRun(int position, int length)
    {
        CloseGap(Items, position, length, Count);
        RemoveKeys(position, length);
    }

    /// <summary>Moves the entries from <paramref name="position"/> on into a new right neighbour.</summary>
    public ByteMapNode<TItem> SplitAt(int position)
    {
        var right = new ByteMapNode<TItem>(Owner);
        if (position == Count) return right;
        right.Append(this, position);
        RemoveRun(position, right.Count);
        return right;
    }

    /// <summary>Adds the entries of <paramref name="other"/> from <paramref name="start"/> on behind its own.</summary>
    public void Append(ByteMapNode<TItem> other, int start = 0)
    {
        other.Items[start..other.Count].CopyTo(Items[Count..]);
        AppendKeys(other.Keys[start..other.Count]);
    }
}

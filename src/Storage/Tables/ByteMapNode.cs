namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A node of a <see cref="ByteMap{TValue}"/>. Only the edit that owns the node may modify it; once that edit is frozen, the node is
/// immutable.
/// </summary>
internal abstract class ByteMapNode(long owner, NodeKeys keys)
{
    /// <summary>
    /// Entries per node. A write copies a path of nodes, which the GC then has to mark and move, so larger nodes would slow down writes;
    /// smaller nodes would make the tree deeper.
    /// </summary>
    public const int Capacity = 16;

    /// <summary>A node with fewer entries is merged with a sibling if both fit into one node.</summary>
    public const int MinCount = Capacity / 4;

    public long Owner { get; } = owner;

    /// <summary>The keys of a leaf or, in an inner node, a lower bound for each child's keys. Modified only through the node.</summary>
    public NodeKeys Keys { get; private set; } = keys;

    public int Count => Keys.Count;

    /// <summary>Replaces a key; the new key must preserve the sort order.</summary>
    public void SetKey(int position, ReadOnlySpan<byte> key) => OwnKeys().Set(position, key);

    protected NodeKeys OwnKeys() => Keys = Keys.EditableBy(Owner);
}

/// <summary>A node and its items: values in a leaf, children in an inner node.</summary>
internal sealed class ByteMapNode<TItem> : ByteMapNode
{
    private NodeSlots<TItem> _items;

    public ByteMapNode(long owner)
        : base(owner, new NodeKeys(owner))
    {
    }

    private ByteMapNode(long owner, ByteMapNode<TItem> original)
        : base(owner, original.Keys) => _items = original._items;

    public Span<TItem> Items => _items;

    public ByteMapNode<TItem> EditableBy(long owner) => Owner == owner ? this : new ByteMapNode<TItem>(owner, this);

    public void Insert(int position, ReadOnlySpan<byte> key, TItem item)
    {
        _items.OpenGap(position, Count);
        _items[position] = item;
        OwnKeys().Insert(position, key);
    }

    public void RemoveRun(int position, int length)
    {
        _items.CloseGap(position, length, Count);
        OwnKeys().RemoveRun(position, length);
    }

    /// <summary>Moves the entries starting at <paramref name="position"/> into a new right sibling.</summary>
    public ByteMapNode<TItem> SplitAt(int position)
    {
        var right = new ByteMapNode<TItem>(Owner);
        if (position == Count) return right;
        right.Append(this, position);
        RemoveRun(position, right.Count);
        return right;
    }

    /// <summary>Appends the entries of <paramref name="other"/>, starting at <paramref name="start"/>.</summary>
    public void Append(ByteMapNode<TItem> other, int start = 0)
    {
        other.Items[start..other.Count].CopyTo(Items[Count..]);
        OwnKeys().Append(other.Keys, start);
    }
}

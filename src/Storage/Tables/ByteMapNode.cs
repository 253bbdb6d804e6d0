namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A node of a <see cref="ByteMap{TValue}"/>. It may be changed only through the edit whose number it carries; from the
/// moment that edit is frozen it is immutable.
/// </summary>
internal abstract class ByteMapNode(long owner, NodeKeys keys)
{
    /// <summary>
    /// Entries per node. A write copies a path of nodes, which the collector then moves and marks, so more would make writes
    /// slower; fewer would make the way to a key longer.
    /// </summary>
    public const int Capacity = 16;

    /// <summary>Below this a node is merged with a neighbour if both fit into one.</summary>
    public const int MinCount = Capacity / 4;

    public long Owner { get; } = owner;

    /// <summary>In a leaf the keys; in an inner node a lower bound of each child's keys. Changed through the node alone.</summary>
    public NodeKeys Keys { get; private set; } = keys;

    public int Count => Keys.Count;

    /// <summary>Replaces a key by one that keeps the order.</summary>
    public void SetKey(int position, byte[] key) => OwnKeys().Set(position, key);

    protected NodeKeys OwnKeys() => Keys = Keys.EditableBy(Owner);
}

/// <summary>A node with what belongs to its keys: values in a leaf, children in an inner node.</summary>
internal sealed class ByteMapNode<TItem> : ByteMapNode
{
    private NodePlaces<TItem> _items;

    public ByteMapNode(long owner)
        : base(owner, new NodeKeys(owner))
    {
    }

    private ByteMapNode(long owner, ByteMapNode<TItem> original)
        : base(owner, original.Keys) => _items = original._items;

    public Span<TItem> Items => _items;

    public ByteMapNode<TItem> EditableBy(long owner) => Owner == owner ? this : new ByteMapNode<TItem>(owner, this);

    public void Insert(int position, byte[] key, TItem item)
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
        OwnKeys().Append(other.Keys.From(start));
    }
}

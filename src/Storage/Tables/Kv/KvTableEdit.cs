using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A copy-on-write editor for a <see cref="KvTable"/>. It never modifies a leaf, so a row that was read stays valid. Not thread safe.
/// </summary>
internal sealed class KvTableEdit(KvTable table)
{
    /// <summary>A leaf that has shrunk below this size is appended to the preceding leaf, if that has room.</summary>
    private const int LeafBytesMin = KvLeaf.BytesMax / 4;

    private readonly ByteMapEdit<byte[]> _leaves = new(table.Leaves);
    private readonly ByteMapEdit<DirEntry> _objects = new(table.Objects);
    private KvTable _frozen = table;
    private int _count = table.Count;
    private long _bytes = table.Bytes;

    /// <summary>Returns the current contents as an immutable version.</summary>
    public KvTable Freeze()
    {
        (ByteMap<byte[]> leaves, ByteMap<DirEntry> objects) = (_leaves.Freeze(), _objects.Freeze());
        if (leaves != _frozen.Leaves || objects != _frozen.Objects) _frozen = new KvTable(leaves, objects, _count, _bytes);
        return _frozen;
    }

    /// <summary>Discards all changes made since <paramref name="version"/> was frozen.</summary>
    public void Reset(KvTable version)
    {
        _leaves.Reset(version.Leaves);
        _objects.Reset(version.Objects);
        (_frozen, _count, _bytes) = (version, version.Count, version.Bytes);
    }

    public KvRow? Get(ReadOnlySpan<byte> key) => KvTable.Get(_leaves.Root, _objects.Root, key);

    /// <summary>Enumerates the rows with a prefix. The table must not be modified during enumeration.</summary>
    public KvRange WithPrefix(ReadOnlySpan<byte> prefix) => new(_leaves.Root, _objects.Root, prefix, prefix);

    /// <summary>Adds or replaces an entry.</summary>
    public void Set(DirEntry entry)
    {
        DirEntryView view = DirEntryView.From(entry);
        if (_objects.Get(entry.Key) is { } replaced) Subtract(replaced);
        if (PackedRow.CanHold(view))
        {
            _objects.Remove(entry.Key);
            SetPacked(view);
        }
        else
        {
            RemovePacked(entry.Key);
            _objects.Set(entry.Key, entry);
        }

        Add(entry);
    }

    /// <summary>Adds a leaf, whose keys must be greater than all packed keys and differ from all others.</summary>
    public void AppendLeaf(byte[] leaf)
    {
        _leaves.Set(KvLeaf.GetRow(leaf, 0).Key, leaf);
        for (int offset = 0; offset < leaf.Length; offset += KvLeaf.GetRow(leaf, offset).Length) Add(new KvRow(leaf, offset));
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (_objects.Get(key) is { } entry)
        {
            _objects.Remove(key);
            Subtract(entry);
        }
        else
        {
            RemovePacked(key);
        }
    }

    /// <summary>Removes every key that starts with <paramref name="prefix"/>.</summary>
    public void RemovePrefix(ReadOnlySpan<byte> prefix)
    {
        foreach (KvRow row in WithPrefix(prefix)) Subtract(row);
        _objects.RemovePrefix(prefix);
        foreach (ByteMapEntry<byte[]> leaf in KvTable.GetLeavesFrom(_leaves.Freeze().Root, prefix))
        {
            if (leaf.Key.SequenceCompareTo(prefix) > 0 && !leaf.Key.StartsWith(prefix)) break;
            byte[] rest = KvLeaf.WithoutPrefix(leaf.Value, prefix);
            if (rest != leaf.Value) StoreShrunk(leaf.Key, rest);
        }
    }

    private void SetPacked(in DirEntryView entry)
    {
        // A key that precedes all leaves starts a leaf with the lowest bound.
        ByteMapEntry<byte[]> leaf = ByteMap<byte[]>.FindFloor(_leaves.Root, entry.Key) ?? new(ArraySegment<byte>.Empty, []);
        StoreGrown(leaf.Key, KvLeaf.With(leaf.Value, entry, out KvRow? replaced));
        if (replaced is { } row) Subtract(row);
    }

    private void RemovePacked(ReadOnlySpan<byte> key)
    {
        if (ByteMap<byte[]>.FindFloor(_leaves.Root, key) is not { } leaf) return;
        int offset = KvLeaf.LowerBound(leaf.Value, key, out bool found);
        if (!found) return;
        StoreShrunk(leaf.Key, KvLeaf.Without(leaf.Value, offset));
        Subtract(new KvRow(leaf.Value, offset));
    }

    private void StoreGrown(ReadOnlySpan<byte> bound, byte[] leaf)
    {
        int split = KvLeaf.FindSplit(leaf);
        if (split == 0)
        {
            _leaves.Set(bound, leaf);
            return;
        }

        StoreGrown(bound, leaf[..split]);
        StoreGrown(KvLeaf.GetRow(leaf, split).Key, leaf[split..]);
    }

    private void StoreShrunk(ReadOnlySpan<byte> bound, byte[] leaf)
    {
        if (leaf.Length == 0)
        {
            _leaves.Remove(bound);
        }
        else if (leaf.Length < LeafBytesMin && ByteMap<byte[]>.FindFloor(_leaves.Root, bound, inclusive: false) is { } previous
            && previous.Value.Length + leaf.Length <= KvLeaf.BytesMax)
        {
            _leaves.Set(previous.Key, [.. previous.Value, .. leaf]);
            _leaves.Remove(bound);
        }
        else
        {
            _leaves.Set(bound, leaf);
        }
    }

    private void Add(KvRow row) => (_count, _bytes) = (_count + 1, _bytes + KvTable.Measure(row));

    private void Subtract(KvRow row) => (_count, _bytes) = (_count - 1, _bytes - KvTable.Measure(row));
}

using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A copy-on-write editor for a <see cref="KvTable"/>. It never modifies a leaf, so a row that was read stays valid. Not thread safe.
/// </summary>
/// <remarks>
/// Writes go to a draft of their leaf. The map retains the original leaf until the draft is stored, which happens before another leaf is
/// written and before the map is enumerated or frozen.
/// </remarks>
internal sealed class KvTableEdit(KvTable table)
{
    /// <summary>A leaf that has shrunk below this size is appended to the preceding leaf, if that has room.</summary>
    private const int LeafBytesMin = KvLeaf.BytesMax / 4;

    private static readonly byte[] s_noLeaf = [];

    private readonly ByteMapEdit<byte[]> _leaves = new(table.Leaves);
    private readonly ByteMapEdit<DirEntry> _objects = new(table.Objects);
    private readonly KvLeafDraft _draft = new();
    private KvTable _frozen = table;
    private int _count = table.Count;
    private long _bytes = table.Bytes;

    /// <summary>Returns the current contents as an immutable version.</summary>
    public KvTable Freeze()
    {
        StoreDraft();
        (ByteMap<byte[]> leaves, ByteMap<DirEntry> objects) = (_leaves.Freeze(), _objects.Freeze());
        if (leaves != _frozen.Leaves || objects != _frozen.Objects) _frozen = new KvTable(leaves, objects, _count, _bytes);
        return _frozen;
    }

    /// <summary>Discards all changes made since <paramref name="version"/> was frozen.</summary>
    public void Reset(KvTable version)
    {
        _draft.Close();
        _leaves.Reset(version.Leaves);
        _objects.Reset(version.Objects);
        (_frozen, _count, _bytes) = (version, version.Count, version.Bytes);
    }

    public KvRow? Get(ReadOnlySpan<byte> key)
    {
        if (_objects.TryGet(key, out DirEntry? entry)) return new KvRow(entry);
        byte[] leaf = FindLeaf(key).Value;
        return leaf == _draft.Original ? _draft.Get(key) : KvLeaf.Get(leaf, key);
    }

    /// <summary>Enumerates the rows with a prefix. The table must not be modified during enumeration.</summary>
    public KvRange WithPrefix(ReadOnlySpan<byte> prefix)
    {
        StoreDraft();
        return new KvRange(_leaves.Root, _objects.Root, prefix, prefix);
    }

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
        StoreDraft();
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

    /// <summary>Returns the leaf that would contain a key. A key that precedes all leaves starts a leaf with the lowest bound.</summary>
    private ByteMapEntry<byte[]> FindLeaf(ReadOnlySpan<byte> key) =>
        ByteMap<byte[]>.FindFloor(_leaves.Root, key) ?? new(ArraySegment<byte>.Empty, s_noLeaf);

    private void SetPacked(in DirEntryView entry)
    {
        OpenDraft(FindLeaf(entry.Key));
        SubtractPacked(_draft.Set(entry));
        if (_draft.Rows.Length > KvLeaf.BytesMax) StoreDraft();
    }

    private void RemovePacked(ReadOnlySpan<byte> key)
    {
        ByteMapEntry<byte[]> leaf = FindLeaf(key);
        // An open draft always yields a new version of the table, so a missing key must not open one.
        if (leaf.Value != _draft.Original && KvLeaf.Get(leaf.Value, key) is null) return;
        OpenDraft(leaf);
        int length = _draft.Remove(key);
        SubtractPacked(length);
        if (length == 0 || _draft.Rows.Length >= LeafBytesMin) return;
        StoreShrunk(_draft.Bound, _draft.Rows.ToArray());
        _draft.Close();
    }

    /// <summary>Storing the previous draft only replaces or divides that draft's leaf, so <paramref name="leaf"/> stays valid.</summary>
    private void OpenDraft(ByteMapEntry<byte[]> leaf)
    {
        if (leaf.Value == _draft.Original) return;
        StoreDraft();
        _draft.Open(leaf);
    }

    private void StoreDraft()
    {
        if (_draft.Original is null) return;
        StoreGrown(_draft.Bound, _draft.Rows);
        _draft.Close();
    }

    private void StoreGrown(ReadOnlySpan<byte> bound, ReadOnlySpan<byte> rows)
    {
        int split = KvLeaf.FindSplit(rows);
        if (split == 0)
        {
            _leaves.Set(bound, rows.ToArray());
            return;
        }

        StoreGrown(bound, rows[..split]);
        StoreGrown(KvLeaf.GetRow(rows, split).Key, rows[split..]);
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

    /// <param name="length">The length of a packed row; 0 for none.</param>
    private void SubtractPacked(int length)
    {
        if (length > 0) (_count, _bytes) = (_count - 1, _bytes - KvTable.MeasurePacked(length));
    }
}

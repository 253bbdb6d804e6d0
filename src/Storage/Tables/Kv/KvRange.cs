using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>An allocation-free enumerator over the KV rows with a common prefix, in key order. It merges the two maps of a table.</summary>
public ref struct KvRange
{
    private readonly ReadOnlySpan<byte> _prefix;
    private ByteMapRange<DirEntry> _objects;
    private ByteMapRange<byte[]> _leaves;
    private bool _hasObject;

    /// <summary>The leaf of the next packed row; null if there is no such row.</summary>
    private byte[]? _leaf;
    private int _offset;

    /// <param name="start">The key to start at, which must begin with <paramref name="prefix"/>.</param>
    internal KvRange(ByteMapNode? leaves, ByteMapNode? objects, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start)
    {
        _prefix = prefix;
        _objects = new ByteMapRange<DirEntry>(objects, prefix, start);
        _hasObject = _objects.MoveNext();
        _leaves = KvTable.GetLeavesFrom(leaves, start);
        if (_leaves.MoveNext()) MoveToRow(_leaves.CurrentValue, KvLeaf.LowerBound(_leaves.CurrentValue, start, out _));
    }

    public KvRow Current { get; private set; }

    public readonly KvRange GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_leaf is not null && (!_hasObject || KvLeaf.GetRow(_leaf, _offset).Key.SequenceCompareTo(_objects.CurrentValue.Key) < 0))
        {
            Current = new KvRow(_leaf, _offset);
            MoveToRow(_leaf, _offset + KvLeaf.GetRow(_leaf, _offset).Length);
            return true;
        }

        if (!_hasObject) return false;
        Current = _objects.CurrentValue;
        _hasObject = _objects.MoveNext();
        return true;
    }

    /// <summary>Counts up to <paramref name="most"/> of the rows that have not been enumerated, and skips them.</summary>
    public int CountRest(int most = int.MaxValue)
    {
        int count = 0;
        while (count < most && MoveNext()) count++;
        return count;
    }

    /// <param name="offset">The offset of a row, or the leaf's length for the first row of the next leaf.</param>
    private void MoveToRow(byte[] leaf, int offset)
    {
        if (offset == leaf.Length && _leaves.MoveNext()) (leaf, offset) = (_leaves.CurrentValue, 0);
        (_leaf, _offset) = (offset < leaf.Length && KvLeaf.GetRow(leaf, offset).Key.StartsWith(_prefix) ? leaf : null, offset);
    }
}

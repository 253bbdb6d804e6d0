using System.Runtime.CompilerServices;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>An allocation-free enumerator over the KV rows with a common prefix, in key order. It merges the two maps of a table.</summary>
public ref struct KvRange
{
    private readonly ReadOnlySpan<byte> _prefix;
    private ByteMapRange<DirEntry> _objects;
    private bool _hasObject;

    /// <summary>The further leaves whose bounds have the prefix. No other leaf after the first can have a row with the prefix.</summary>
    private ByteMapRange<byte[]> _leaves;
    private byte[] _leaf = [];
    private byte[]? _nextLeaf;

    /// <summary>The rows of <see cref="_leaf"/> that remain. They are used up only if no packed row remains at all.</summary>
    private int _offset, _end;

    /// <param name="start">The key to start at, which must begin with <paramref name="prefix"/>.</param>
    internal KvRange(ByteMapNode? leaves, ByteMapNode? objects, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start)
    {
        _prefix = prefix;
        _objects = new ByteMapRange<DirEntry>(objects, prefix, start);
        _hasObject = _objects.MoveNext();
        _leaves = new ByteMapRange<byte[]>(leaves, prefix, start);
        byte[] first = ByteMap<byte[]>.FindFloor(leaves, start, inclusive: false)?.Value ?? [];
        Enter(first, KvLeaf.LowerBound(first, start, out _));
    }

    public KvRow Current { get; private set; }

    public readonly KvRange GetEnumerator() => this;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        if (_hasObject && TryMoveToObject()) return true;
        if (_offset == _end) return false;
        Current = new KvRow(_leaf, _offset);
        _offset += KvLeaf.GetRow(_leaf, _offset).Length;
        if (_offset == _end && _nextLeaf is not null) Enter(_nextLeaf, offset: 0);
        return true;
    }

    /// <summary>Counts up to <paramref name="most"/> of the rows that have not been enumerated, and skips them.</summary>
    public int CountRest(int most = int.MaxValue)
    {
        int count = 0;
        while (count < most && MoveNext()) count++;
        return count;
    }

    /// <returns>False if a packed row comes first.</returns>
    private bool TryMoveToObject()
    {
        if (_offset < _end && KvLeaf.GetRow(_leaf, _offset).Key.SequenceCompareTo(_objects.CurrentValue.Key) < 0) return false;
        Current = _objects.CurrentValue;
        _hasObject = _objects.MoveNext();
        return true;
    }

    /// <param name="offset">The offset of a row, or the leaf's length for the first row of the next leaf.</param>
    private void Enter(byte[] leaf, int offset)
    {
        (_leaf, _offset) = (leaf, offset);
        _nextLeaf = _leaves.MoveNext() ? _leaves.CurrentValue : null;
        // Rows that lie between two keys with the prefix have the prefix too, so only the last leaf needs comparisons.
        _end = _nextLeaf is null ? KvLeaf.SkipPrefix(leaf, offset, _prefix) : leaf.Length;
        if (offset == _end && _nextLeaf is not null) Enter(_nextLeaf, offset: 0);
    }
}

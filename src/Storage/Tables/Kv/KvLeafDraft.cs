using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A mutable copy of one leaf, so that consecutive writes to the leaf allocate only its final version. The buffer is reused for the next
/// leaf, and no table or <see cref="KvRow"/> ever refers to it. Not thread safe.
/// </summary>
internal sealed class KvLeafDraft
{
    private byte[] _buffer = [];
    private int _length;

    /// <summary>The offset of the last change, where a search for a greater key can start.</summary>
    private int _changedAt;

    /// <summary>The leaf that the draft replaces; null if the draft is closed.</summary>
    public byte[]? Original { get; private set; }

    /// <summary>The key of <see cref="Original"/> in the map of leaves.</summary>
    public ArraySegment<byte> Bound { get; private set; }

    /// <summary>The current rows, valid until the next change.</summary>
    public ReadOnlySpan<byte> Rows => _buffer.AsSpan(0, _length);

    public void Open(ByteMapEntry<byte[]> leaf)
    {
        (Original, Bound, _length) = (leaf.Value, leaf.KeySegment, 0);
        leaf.Value.CopyTo(Replace(offset: 0, removed: 0, added: leaf.Value.Length));
    }

    public void Close() => (Original, Bound) = (null, default);

    /// <summary>Returns a copy of a row, or null.</summary>
    public KvRow? Get(ReadOnlySpan<byte> key)
    {
        int offset = Find(key, out int length);
        return length == 0 ? default(KvRow?) : new KvRow(Rows.Slice(offset, length).ToArray(), 0);
    }

    /// <summary>Adds or replaces a row.</summary>
    /// <returns>The length of the replaced row; 0 if there was none.</returns>
    public int Set(in DirEntryView entry)
    {
        int offset = Find(entry.Key, out int length);
        PackedRow.Write(entry, Replace(offset, length, PackedRow.Measure(entry)));
        return length;
    }

    /// <returns>The length of the removed row; 0 if there was none.</returns>
    public int Remove(ReadOnlySpan<byte> key)
    {
        int offset = Find(key, out int length);
        Replace(offset, length, added: 0);
        return length;
    }

    /// <summary>Returns the offset at which a key belongs.</summary>
    /// <param name="length">The length of the key's row; 0 if there is none.</param>
    private int Find(ReadOnlySpan<byte> key, out int length)
    {
        ReadOnlySpan<byte> rows = Rows;
        int start = _changedAt < _length && KvLeaf.GetRow(rows, _changedAt).Key.SequenceCompareTo(key) <= 0 ? _changedAt : 0;
        int offset = start + KvLeaf.LowerBound(rows[start..], key, out bool found);
        length = found ? KvLeaf.GetRow(rows, offset).Length : 0;
        return offset;
    }

    /// <summary>Replaces bytes with a gap, and returns the gap.</summary>
    private Span<byte> Replace(int offset, int removed, int added)
    {
        int length = _length - removed + added;
        if (length > _buffer.Length) Array.Resize(ref _buffer, length + (KvLeaf.BytesMax / 4));
        Rows[(offset + removed)..].CopyTo(_buffer.AsSpan(offset + added));
        (_length, _changedAt) = (length, offset);
        return _buffer.AsSpan(offset, added);
    }
}

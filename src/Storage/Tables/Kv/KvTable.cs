using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// One immutable version of the KV store. Most entries are packed into leaves that contain no references, so the GC visits one object per
/// leaf instead of three per entry. Modified through a <see cref="KvTableEdit"/>.
/// </summary>
/// <param name="leaves">
/// Each <see cref="KvLeaf"/> by a lower bound of its keys, which is greater than the keys of the preceding leaf. No leaf is empty.
/// </param>
/// <param name="objects">The entries that a <see cref="PackedRow"/> cannot hold, by key. A key is in only one of the two maps.</param>
internal sealed class KvTable(ByteMap<byte[]> leaves, ByteMap<DirEntry> objects, int count, long bytes) : ITable<KvRow>
{
    public static readonly KvTable Empty = new(ByteMap<byte[]>.Empty, ByteMap<DirEntry>.Empty, 0, 0);

    /// <summary>The memory of a packed row in addition to its key and value: its header and its share of the tree.</summary>
    private const int PackedOverhead = 50;

    /// <summary>The same for an object, including its rows in the tables of locks or deadlines.</summary>
    private const int ObjectOverhead = 350;

    private const int PageRows = 256;

    public ByteMap<byte[]> Leaves { get; } = leaves;

    public ByteMap<DirEntry> Objects { get; } = objects;

    public int Count { get; } = count;

    /// <summary>The approximate memory of the entries. It depends only on their contents, so all servers compute the same value.</summary>
    public long Bytes { get; } = bytes;

    /// <summary>Returns what a row adds to <see cref="Bytes"/>.</summary>
    public static long Measure(KvRow row) => (long)row.Key.Length + row.Value.Length
        + (row.IsPacked || PackedRow.CanHold(DirEntryView.From(row)) ? PackedOverhead : ObjectOverhead);

    /// <summary>Returns what a <see cref="PackedRow"/> of a given length adds to <see cref="Bytes"/>.</summary>
    public static long MeasurePacked(int length) => length - PackedRow.KeyAt + PackedOverhead;

    public KvRow? Get(ReadOnlySpan<byte> key)
    {
        if (Objects.TryGet(key, out DirEntry? entry)) return new KvRow(entry);
        return ByteMap<byte[]>.FindFloor(Leaves.Root, key) is { } leaf ? KvLeaf.Get(leaf.Value, key) : null;
    }

    /// <summary>Enumerates the rows whose key starts with <paramref name="prefix"/>, in key order.</summary>
    public KvRange WithPrefix(ReadOnlySpan<byte> prefix) => WithPrefix(prefix, prefix);

    /// <summary>Enumerates the rows with a prefix, starting at <paramref name="start"/>, which must begin with the prefix.</summary>
    public KvRange WithPrefix(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start) => new(Leaves.Root, Objects.Root, prefix, start);

    public IEnumerable<ByteMapEntry<KvRow>> Enumerate()
    {
        // An iterator cannot hold a range, so it reads a page at a time.
        var page = new List<KvRow>(PageRows);
        for (byte[] start = []; ; start = [.. page[^1].Key, 0])
        {
            page.Clear();
            for (KvRange range = WithPrefix([], start); page.Count < PageRows && range.MoveNext();) page.Add(range.Current);
            foreach (KvRow row in page) yield return new ByteMapEntry<KvRow>(row.KeySegment, row);
            if (page.Count < PageRows) yield break;
        }
    }

    /// <summary>Enumerates the leaves, starting with the one that would contain <paramref name="key"/>.</summary>
    internal static ByteMapRange<byte[]> GetLeavesFrom(ByteMapNode? leaves, ReadOnlySpan<byte> key) =>
        new(leaves, [], ByteMap<byte[]>.FindFloor(leaves, key) is { } floor ? floor.KeySegment : default);
}

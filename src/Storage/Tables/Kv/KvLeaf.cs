using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>Reads and copies the leaves of a <see cref="KvTable"/>. A leaf is an array of <see cref="PackedRow"/>s in key order.</summary>
internal static class KvLeaf
{
    /// <summary>
    /// Only a leaf with a single row may be larger. Every write copies a leaf, so larger leaves would slow down writes; smaller ones would
    /// lengthen GC pauses.
    /// </summary>
    public const int BytesMax = 2048;

    public static PackedRow GetRow(byte[] leaf, int offset) => new(leaf.AsSpan(offset));

    /// <summary>Returns the offset of the first row whose key is not less than <paramref name="key"/>, or the leaf's length.</summary>
    public static int LowerBound(byte[] leaf, ReadOnlySpan<byte> key, out bool found)
    {
        int offset = 0, order = -1;
        while (offset < leaf.Length)
        {
            PackedRow row = GetRow(leaf, offset);
            order = row.Key.SequenceCompareTo(key);
            if (order >= 0) break;
            offset += row.Length;
        }

        found = order == 0;
        return offset;
    }

    /// <summary>Returns a copy in which an entry replaces the row with its key, or is inserted.</summary>
    /// <param name="replaced">The row that the entry replaces, or null.</param>
    public static byte[] With(byte[] leaf, in DirEntryView entry, out KvRow? replaced)
    {
        int start = LowerBound(leaf, entry.Key, out bool found), length = PackedRow.Measure(entry);
        replaced = found ? new KvRow(leaf, start) : default(KvRow?);
        ReadOnlySpan<byte> rest = leaf.AsSpan(found ? start + GetRow(leaf, start).Length : start);
        byte[] copy = new byte[start + length + rest.Length];
        leaf.AsSpan(0, start).CopyTo(copy);
        PackedRow.Write(entry, copy.AsSpan(start));
        rest.CopyTo(copy.AsSpan(start + length));
        return copy;
    }

    /// <summary>Returns a copy without the row at an offset.</summary>
    public static byte[] Without(byte[] leaf, int offset) => Cut(leaf, offset, offset + GetRow(leaf, offset).Length);

    /// <summary>Returns a copy without the rows that have a prefix, or the same leaf if it has none.</summary>
    public static byte[] WithoutPrefix(byte[] leaf, ReadOnlySpan<byte> prefix)
    {
        int start = LowerBound(leaf, prefix, out _), end = start;
        while (end < leaf.Length && GetRow(leaf, end).Key.StartsWith(prefix)) end += GetRow(leaf, end).Length;
        return start == end ? leaf : Cut(leaf, start, end);
    }

    /// <summary>Returns the offset of the row at which a leaf that is too large is divided; 0 if it stays whole.</summary>
    public static int FindSplit(byte[] leaf)
    {
        if (leaf.Length <= BytesMax) return 0;
        int offset = 0;
        while (offset < leaf.Length / 2)
        {
            int next = offset + GetRow(leaf, offset).Length;
            if (next == leaf.Length) break;
            offset = next;
        }

        return offset;
    }

    private static byte[] Cut(byte[] leaf, int start, int end) => [.. leaf.AsSpan(0, start), .. leaf.AsSpan(end)];
}

using System.Runtime.CompilerServices;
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

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PackedRow GetRow(ReadOnlySpan<byte> leaf, int offset) => new(leaf[offset..]);

    /// <summary>Returns the offset of the first row whose key is not less than <paramref name="key"/>, or the leaf's length.</summary>
    public static int LowerBound(ReadOnlySpan<byte> leaf, ReadOnlySpan<byte> key, out bool found)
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

    public static KvRow? Get(byte[] leaf, ReadOnlySpan<byte> key)
    {
        int offset = LowerBound(leaf, key, out bool found);
        return found ? new KvRow(leaf, offset) : default(KvRow?);
    }

    /// <summary>Returns the offset of the first row from <paramref name="offset"/> on that lacks a prefix, or the leaf's length.</summary>
    public static int SkipPrefix(byte[] leaf, int offset, ReadOnlySpan<byte> prefix)
    {
        while (offset < leaf.Length && GetRow(leaf, offset).Key.StartsWith(prefix)) offset += GetRow(leaf, offset).Length;
        return offset;
    }

    /// <summary>Returns a copy without the rows that have a prefix, or the same leaf if it has none.</summary>
    public static byte[] WithoutPrefix(byte[] leaf, ReadOnlySpan<byte> prefix)
    {
        int start = LowerBound(leaf, prefix, out _), end = SkipPrefix(leaf, start, prefix);
        return start == end ? leaf : [.. leaf.AsSpan(0, start), .. leaf.AsSpan(end)];
    }

    /// <summary>Returns the offset of the row at which a leaf that is too large is divided; 0 if it stays whole.</summary>
    public static int FindSplit(ReadOnlySpan<byte> leaf)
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
}

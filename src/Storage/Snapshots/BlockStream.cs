using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>The layout of a state file. The value is the last magic byte, and the version in the snapshot's metadata file.</summary>
internal enum StateFormat : byte
{
    /// <summary>See <see cref="FlatLayout"/>.</summary>
    Flat = 1,

    /// <summary>See <see cref="FasterLayout"/>.</summary>
    Faster = 2,
}

/// <summary>
/// What all state files have in common: magic bytes, blocks, and a trailer that ends with the total raw length (8 bytes, little-endian). A
/// block's data is LZ4, or uncompressed if its stored and raw lengths are equal. Checksums are chained, so missing, duplicated or reordered
/// blocks are detected.
/// </summary>
internal static class BlockStream
{
    /// <summary>The uncompressed size of a block; the last block may be smaller.</summary>
    public const int BlockSize = 256 << 10;

    public const int MarkSize = 8;

    private static ReadOnlySpan<byte> MarkPrefix => "CFSTATE"u8;

    /// <summary>Returns the magic bytes that start a file.</summary>
    public static byte[] CreateMark(StateFormat format) => [.. MarkPrefix, (byte)format];

    /// <summary>Returns the format that a file's first <see cref="MarkSize"/> bytes name, or null.</summary>
    public static StateFormat? ReadMark(ReadOnlySpan<byte> mark) =>
        mark.StartsWith(MarkPrefix) && (StateFormat)mark[^1] is StateFormat.Flat or StateFormat.Faster ? (StateFormat)mark[^1] : null;

    /// <summary>
    /// Checks a state file's magic bytes and trailer, which detects truncation without reading the whole file. Returns the error, or null.
    /// </summary>
    public static string? FindEndError(string path, long size)
    {
        using var file = File.OpenHandle(path);
        var length = RandomAccess.GetLength(file);
        if (length < MarkSize) return $"{path} ends at byte {length}, before its trailer";
        Span<byte> mark = stackalloc byte[MarkSize];
        RandomAccess.Read(file, mark, 0);
        if (ReadMark(mark) is not { } format)
            return $"{path} is not a state file at byte 0: it starts with \"{Encoding.ASCII.GetString(mark)}\"";
        Span<byte> trailer = stackalloc byte[format == StateFormat.Flat ? FlatLayout.TrailerSize : FasterLayout.TrailerSize];
        if (length < MarkSize + trailer.Length) return $"{path} ends at byte {length}, before its trailer";
        RandomAccess.Read(file, trailer, length - trailer.Length);
        var isTrailer = format == StateFormat.Flat ? FlatLayout.IsTrailer(trailer) : FasterLayout.IsTrailer(trailer);
        return isTrailer && BinaryPrimitives.ReadInt64LittleEndian(trailer[^sizeof(long)..]) == size
            ? null : $"{path} has no trailer for {size} bytes at byte {length - trailer.Length}, so it is truncated or damaged";
    }
}

using System.Buffers.Binary;
using System.Text;
using Consul.Fast.Storage.Log;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// The layout of a state file: magic bytes, blocks, then a trailer. A block has a header of stored length, raw length and checksum (4 bytes
/// each, little-endian), followed by its data: LZ4, or uncompressed if both lengths are equal. The trailer is a header with both lengths 0,
/// followed by the total raw length (8 bytes). Checksums are chained, so missing, duplicated or reordered blocks are detected.
/// </summary>
internal static class BlockStream
{
    /// <summary>The uncompressed size of a block; the last block may be smaller.</summary>
    public const int BlockSize = 256 << 10;

    public const int HeaderSize = 12;
    public const int TrailerSize = HeaderSize + sizeof(long);

    /// <summary>The magic bytes that start the file; the last byte is the format version.</summary>
    public static ReadOnlySpan<byte> Mark => "CFSTATE\x01"u8;

    /// <summary>Computes the checksum of a block or the trailer.</summary>
    /// <param name="previous">The previous block's checksum.</param>
    public static uint Checksum(uint previous, int stored, int raw, ReadOnlySpan<byte> bytes)
    {
        Span<byte> lengths = stackalloc byte[8];
        BinaryPrimitives.WriteInt32LittleEndian(lengths, stored);
        BinaryPrimitives.WriteInt32LittleEndian(lengths[4..], raw);
        return Crc32C.Compute(bytes, Crc32C.Compute(lengths, previous));
    }

    /// <summary>
    /// Checks a state file's magic bytes and trailer, which detects truncation without reading the whole file. Returns the error, or null.
    /// </summary>
    public static string? FindEndError(string path, long size)
    {
        using var file = File.OpenHandle(path);
        var length = RandomAccess.GetLength(file);
        Span<byte> mark = stackalloc byte[Mark.Length];
        RandomAccess.Read(file, mark, 0);
        if (!mark.SequenceEqual(Mark)) return $"{path} is not a state file at byte 0: it starts with \"{Encoding.ASCII.GetString(mark)}\"";
        Span<byte> trailer = stackalloc byte[TrailerSize];
        if (length < Mark.Length + TrailerSize) return $"{path} ends at byte {length}, before its trailer";
        RandomAccess.Read(file, trailer, length - TrailerSize);
        var isTrailer = BinaryPrimitives.ReadInt64LittleEndian(trailer) == 0
            && BinaryPrimitives.ReadInt64LittleEndian(trailer[HeaderSize..]) == size;
        return isTrailer ? null : $"{path} has no trailer for {size} bytes at byte {length - TrailerSize}";
    }
}

using System.Buffers.Binary;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// The state file of data formats up to 6, which is only read. A block has a header of stored length, raw length and checksum (4 bytes
/// each, little-endian), followed by its data. The trailer has a header with both lengths 0.
/// </summary>
internal static class FlatLayout
{
    public const int HeaderSize = 12;
    public const int TrailerSize = HeaderSize + sizeof(long);

    /// <summary>The bytes at the start of a header that hold the two lengths.</summary>
    public const int LengthsSize = 8;

    public static bool IsTrailer(ReadOnlySpan<byte> header) => !header[..LengthsSize].ContainsAnyExcept((byte)0);

    /// <summary>Computes the checksum of a block or the trailer, including its header.</summary>
    /// <param name="previous">The previous block's checksum.</param>
    public static uint Checksum(uint previous, ReadOnlySpan<byte> block) =>
        Crc32C.Compute(block[HeaderSize..], Crc32C.Compute(block[..LengthsSize], previous));
}

/// <summary>Reads a state file in the <see cref="FlatLayout"/>.</summary>
internal sealed class FlatBlockReader(FileStream file) : BlockReader(file)
{
    private readonly byte[] _block = new byte[FlatLayout.HeaderSize + BlockStream.BlockSize];
    private uint _crc;

    protected override StoredBlock ReadBlock()
    {
        var at = FileOffset;
        var header = _block.AsSpan(0, FlatLayout.HeaderSize);
        ReadFully(at, header);
        var isTrailer = FlatLayout.IsTrailer(header);
        var size = isTrailer ? sizeof(long) : BinaryPrimitives.ReadInt32LittleEndian(header);
        if (size is <= 0 or > BlockStream.BlockSize) throw Damage(at, "a block has an impossible length");
        var data = _block.AsMemory(header.Length, size);
        ReadFully(at, data.Span);
        var crc = BinaryPrimitives.ReadUInt32LittleEndian(header[FlatLayout.LengthsSize..]);
        if (FlatLayout.Checksum(_crc, _block.AsSpan(0, header.Length + size)) != crc) throw Damage(at, "a block has a wrong checksum");
        _crc = crc;
        return new StoredBlock(at, data, isTrailer ? null : BinaryPrimitives.ReadInt32LittleEndian(header[sizeof(int)..]));
    }
}

using System.Buffers.Binary;
using Consul.Fast.Storage.Log;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// A state file that is a FASTER log, in which a log address is a file offset. The magic bytes are in the space that FASTER leaves unused.
/// Each block is one batch of <see cref="LogFrame"/>s, whose payload is the raw length (4 bytes, little-endian) and the block's data. The
/// trailer is one frame with the batch number 0. All bytes between frames are zero.
/// </summary>
internal static class FasterLayout
{
    public const int BlockHeaderSize = sizeof(int);
    public const int TrailerSize = LogGeometry.Overhead + sizeof(long);
    public const ulong TrailerBatch = 0;

    /// <summary>A reader never searches for frames, so no secret salt is needed, and a copy of a snapshot is readable on its own.</summary>
    public const uint Salt = 0;

    /// <summary>The page size is part of the format. Pages are large, because each completed page wakes the thread pool.</summary>
    public static readonly LogGeometry Geometry = new(PageSize: 1 << 20);

    public static bool IsTrailer(ReadOnlySpan<byte> trailer) =>
        LogFrame.TryRead(Salt, trailer[sizeof(int)..], out var frame) && frame.Batch == TrailerBatch;
}

/// <summary>Reads a state file in the <see cref="FasterLayout"/>. FASTER's own recovery would take damage for the end of the log.</summary>
internal sealed class FasterBlockReader(FileStream file) : BlockReader(file)
{
    private readonly byte[] _block = new byte[FasterLayout.BlockHeaderSize + BlockStream.BlockSize];
    private long _address = LogGeometry.FirstAddress;
    private uint _link;

    protected override StoredBlock ReadBlock()
    {
        var at = _address;
        var size = 0;
        LogFrame frame;
        do
        {
            frame = ReadFrame(_block.AsSpan(size), out var length);
            size += length;
        }
        while (!frame.IsLast);
        var payload = _block.AsMemory(0, size);
        if (frame.Batch == FasterLayout.TrailerBatch) return new StoredBlock(at, payload, RawLength: null);
        if (size <= FasterLayout.BlockHeaderSize) throw Damage(at, "a block has an impossible length");
        return new StoredBlock(at, payload[FasterLayout.BlockHeaderSize..], BinaryPrimitives.ReadInt32LittleEndian(payload.Span));
    }

    /// <summary>Reads the next frame's payload into the start of <paramref name="target"/>, and verifies the frame.</summary>
    private LogFrame ReadFrame(Span<byte> target, out int length)
    {
        var (offset, at) = (FileOffset, _address);
        var gap = (int)(at - offset);
        Span<byte> head = stackalloc byte[gap + LogGeometry.Overhead];
        ReadFully(offset, head);
        if (head[..gap].IndexOfAnyExcept((byte)0) is >= 0 and var stray) throw Damage(offset + stray, "the padding is not empty");
        length = BinaryPrimitives.ReadInt32LittleEndian(head[gap..]) - LogFrame.HeaderSize;
        if (length <= 0 || length > Math.Min(target.Length, FasterLayout.Geometry.Capacity(at)))
            throw Damage(at, "a frame has an impossible length");
        var payload = target[..length];
        ReadFully(at, payload);
        var frame = LogFrame.ReadHeader(head[^LogFrame.HeaderSize..]);
        if (frame != LogFrame.Seal(FasterLayout.Salt, _link, frame.Batch, frame.Part, frame.IsLast, payload))
            throw Damage(at, "a frame has a wrong checksum");
        _link = frame.Crc;
        _address = FasterLayout.Geometry.NextFrame(LogGeometry.FrameEnd(at, length));
        return frame;
    }
}

using System.Buffers;
using System.Buffers.Binary;
using Consul.Fast.Net.Buffers;
using FASTER.core;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// The header of a frame, the unit passed to FASTER. Frames are chained: each carries the previous frame's checksum, so leftovers of an
/// abandoned write are never mistaken for a continuation. Checksums are seeded with the log's salt, so a stored value that imitates a frame
/// is never mistaken for one.
/// </summary>
/// <param name="Crc">Checksum over the frame's length, the fields below and the payload.</param>
/// <param name="Link">Checksum of the previous frame; 0 in the first frame of a log.</param>
/// <param name="Batch">Batch number, starting at 1. In the Raft log, a batch starts only after the previous batch is durable.</param>
/// <param name="Part">Position of the frame in its batch, from 0.</param>
/// <param name="IsLast">True in the frame that completes the batch.</param>
internal readonly record struct LogFrame(uint Crc, uint Link, ulong Batch, int Part, bool IsLast)
{
    public const int HeaderSize = 20;
    private const uint LastBit = 1u << 31;

    /// <summary>Creates the checksummed header for <paramref name="payload"/>.</summary>
    public static LogFrame Seal(uint salt, uint link, ulong batch, int part, bool last, ReadOnlySpan<byte> payload)
    {
        var frame = new LogFrame(0, link, batch, part, last);
        return frame with { Crc = Crc32C.Compute(payload, frame.ChecksumHeader(salt, payload.Length)) };
    }

    /// <summary>Creates the checksummed header for a payload in several blocks.</summary>
    public static LogFrame Seal(uint salt, uint link, ulong batch, int part, bool last, in ReadOnlySequence<byte> payload)
    {
        var frame = new LogFrame(0, link, batch, part, last);
        var crc = frame.ChecksumHeader(salt, (int)payload.Length);
        foreach (var block in payload) crc = Crc32C.Compute(block.Span, crc);
        return frame with { Crc = crc };
    }

    /// <summary>Reads and verifies a frame. Returns false if the bytes are not a valid frame.</summary>
    public static bool TryRead(uint salt, ReadOnlySpan<byte> source, out LogFrame frame)
    {
        frame = default;
        if (source.Length <= HeaderSize) return false;
        frame = ReadHeader(source);
        return frame.Crc == Crc32C.Compute(source[HeaderSize..], frame.ChecksumHeader(salt, source.Length - HeaderSize));
    }

    /// <summary>Reads a header without verifying it.</summary>
    public static LogFrame ReadHeader(ReadOnlySpan<byte> header)
    {
        var part = BinaryPrimitives.ReadUInt32LittleEndian(header[16..]);
        return new LogFrame(
            BinaryPrimitives.ReadUInt32LittleEndian(header),
            BinaryPrimitives.ReadUInt32LittleEndian(header[4..]),
            BinaryPrimitives.ReadUInt64LittleEndian(header[8..]),
            (int)(part & ~LastBit),
            (part & LastBit) != 0);
    }

    public void WriteTo(Span<byte> header)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(header, Crc);
        BinaryPrimitives.WriteUInt32LittleEndian(header[4..], Link);
        BinaryPrimitives.WriteUInt64LittleEndian(header[8..], Batch);
        BinaryPrimitives.WriteUInt32LittleEndian(header[16..], (uint)Part | (IsLast ? LastBit : 0));
    }

    /// <summary>Returns the checksum up to the payload.</summary>
    private uint ChecksumHeader(uint salt, int payloadLength)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        WriteTo(header);
        return Crc32C.Compute(header[sizeof(uint)..], salt ^ (uint)payloadLength);
    }
}

/// <summary>Writes a frame straight into FASTER's page.</summary>
internal readonly struct FrameEntry(LogFrame frame, ReadOnlySequence<byte> payload) : ILogEnqueueEntry
{
    public int SerializedLength => LogFrame.HeaderSize + (int)payload.Length;

    public void SerializeTo(Span<byte> dest)
    {
        frame.WriteTo(dest);
        payload.CopyTo(dest[LogFrame.HeaderSize..]);
    }
}

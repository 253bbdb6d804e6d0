using System.Buffers.Binary;

namespace Consul.Fast.Net.Yamux;

/// <summary>The frame type. The values are part of the wire format.</summary>
internal enum FrameType : byte
{
    Data = 0,
    WindowUpdate = 1,
    Ping = 2,
    GoAway = 3,
}

/// <summary>Frame flags. The bits are part of the wire format; unknown bits are ignored.</summary>
[Flags]
internal enum FrameFlags : ushort
{
    None = 0,
    Syn = 1,
    Ack = 2,
    Fin = 4,
    Rst = 8,
}

/// <summary>The reason code of a GoAway frame. The values are part of the wire format.</summary>
internal enum GoAwayCode : uint
{
    Normal = 0,
    ProtocolError = 1,
    InternalError = 2,
}

/// <summary>The 12-byte big-endian frame header: version, type, flags, stream ID, length.</summary>
/// <param name="Version">The protocol version; 0 is the only valid value.</param>
/// <param name="Type">The unvalidated frame type, which may be undefined.</param>
/// <param name="StreamId">0 on Ping and GoAway.</param>
/// <param name="Length">The payload size for Data, the credit for WindowUpdate, the ping ID for Ping, or the code for GoAway.</param>
internal readonly record struct FrameHeader(byte Version, FrameType Type, FrameFlags Flags, uint StreamId, uint Length)
{
    public const int Size = 12;

    public FrameHeader(FrameType type, FrameFlags flags, uint streamId, uint length)
        : this(0, type, flags, streamId, length)
    {
    }

    public bool Has(FrameFlags flag) => (Flags & flag) != 0;

    /// <summary>Decodes the first <see cref="Size"/> bytes without validation. The session validates the header.</summary>
    public static FrameHeader Read(ReadOnlySpan<byte> source)
    {
        source = source[..Size];
        return new FrameHeader(
            source[0],
            (FrameType)source[1],
            (FrameFlags)BinaryPrimitives.ReadUInt16BigEndian(source[2..]),
            BinaryPrimitives.ReadUInt32BigEndian(source[4..]),
            BinaryPrimitives.ReadUInt32BigEndian(source[8..]));
    }

    public void Write(Span<byte> target)
    {
        target = target[..Size];
        target[0] = Version;
        target[1] = (byte)Type;
        BinaryPrimitives.WriteUInt16BigEndian(target[2..], (ushort)Flags);
        BinaryPrimitives.WriteUInt32BigEndian(target[4..], StreamId);
        BinaryPrimitives.WriteUInt32BigEndian(target[8..], Length);
    }
}

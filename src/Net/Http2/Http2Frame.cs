using System.Buffers.Binary;

namespace Consul.Fast.Net.Http2;

internal enum Http2FrameType : byte
{
    Data = 0,
    Headers = 1,
    Priority = 2,
    Reset = 3,
    Settings = 4,
    PushPromise = 5,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

/// <summary>Frame flags. The meaning of a bit depends on the frame type.</summary>
[Flags]
internal enum Http2Flags : byte
{
    None = 0,
    EndStream = 1,
    Ack = EndStream,
    EndHeaders = 4,
    Padded = 8,
    Priority = 0x20,
}

/// <summary>Error codes from RFC 9113, section 7.</summary>
internal enum Http2Error
{
    None = 0,
    Protocol = 1,
    Internal = 2,
    FlowControl = 3,
    StreamClosed = 5,
    FrameSize = 6,
    RefusedStream = 7,
    Compression = 9,
    EnhanceYourCalm = 11,
}

internal enum Http2Setting
{
    HeaderTableSize = 1,
    MaxConcurrentStreams = 3,
    InitialWindowSize = 4,
    MaxHeaderListSize = 6,
}

/// <summary>A fatal connection error.</summary>
internal readonly record struct Http2ConnectionError(Http2Error Code, string Text);

/// <summary>The nine-byte frame header.</summary>
/// <param name="Length">The payload length.</param>
internal readonly record struct Http2FrameHeader(int Length, Http2FrameType Type, Http2Flags Flags, int Stream)
{
    public const int Size = 9;

    /// <summary>Masks out the reserved bit of a stream ID.</summary>
    public const int StreamMask = int.MaxValue;

    public static Http2FrameHeader Read(ReadOnlySpan<byte> bytes) => new(
        (int)(BinaryPrimitives.ReadUInt32BigEndian(bytes) >> 8),
        (Http2FrameType)bytes[3],
        (Http2Flags)bytes[4],
        BinaryPrimitives.ReadInt32BigEndian(bytes[5..]) & StreamMask);

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt32BigEndian(bytes, Length << 8);
        (bytes[3], bytes[4]) = ((byte)Type, (byte)Flags);
        BinaryPrimitives.WriteInt32BigEndian(bytes[5..], Stream);
    }

    public bool Has(Http2Flags flag) => (Flags & flag) != 0;
}

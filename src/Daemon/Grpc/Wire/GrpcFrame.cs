using System.Buffers;
using System.Buffers.Binary;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Grpc.Wire;

/// <summary>The result of parsing the frame at the start of a buffer.</summary>
internal enum GrpcFrameStatus
{
    /// <summary>More bytes are needed.</summary>
    Incomplete,

    Message,

    /// <summary>The message is compressed, although no compression was negotiated.</summary>
    Compressed,

    /// <summary>The message exceeds the size limit.</summary>
    TooLong,
}

/// <summary>gRPC message framing: a one-byte compression flag, a four-byte length, and the message.</summary>
internal static class GrpcFrame
{
    public const int HeaderBytes = 5;

    /// <summary>Encodes a message and prepends the frame header.</summary>
    public static byte[] Encode<T>(ProtobufWriter writer, T message, ProtobufParts.PartWriter<T> write)
    {
        writer.Clear();
        writer.WriteRaw([0, 0, 0, 0, 0]);
        write(writer, message);
        BinaryPrimitives.WriteInt32BigEndian(writer.Written[1..], writer.Length - HeaderBytes);
        return writer.Written.ToArray();
    }

    /// <summary>Prepends the frame header to a message that is already encoded.</summary>
    public static byte[] Wrap(ReadOnlySpan<byte> message)
    {
        byte[] frame = new byte[HeaderBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame.AsSpan(HeaderBytes));
        return frame;
    }

    /// <summary>Inspects the frame at the start of the buffer without consuming it. The message follows the header.</summary>
    /// <param name="maxBytes">The maximum message size. An oversized message is detected from its header alone.</param>
    /// <param name="length">The message length, set once the header is complete.</param>
    public static GrpcFrameStatus Peek(ReadOnlySpan<byte> bytes, int maxBytes, out uint length) =>
        Peek(bytes, bytes.Length, maxBytes, out length);

    /// <summary>
    /// Consumes the next message from <paramref name="input"/>, which is left unchanged if it does not start with a complete, valid
    /// message.
    /// </summary>
    /// <param name="maxBytes">The maximum message size. An oversized message is detected from its header alone.</param>
    /// <param name="length">The message length, set once the header is complete.</param>
    public static GrpcFrameStatus TryRead(
        ref ReadOnlySequence<byte> input, int maxBytes, out ReadOnlySequence<byte> message, out uint length)
    {
        message = default;
        length = 0;
        if (input.Length < HeaderBytes) return GrpcFrameStatus.Incomplete;
        Span<byte> header = stackalloc byte[HeaderBytes];
        input.Slice(0, HeaderBytes).CopyTo(header);
        GrpcFrameStatus found = Peek(header, input.Length, maxBytes, out length);
        if (found != GrpcFrameStatus.Message) return found;
        message = input.Slice(HeaderBytes, length);
        input = input.Slice(HeaderBytes + (long)length);
        return GrpcFrameStatus.Message;
    }

    /// <summary>Returns the status with which a server rejects an invalid frame; null if the frame is valid or incomplete.</summary>
    public static GrpcStatus? GetError(GrpcFrameStatus status, uint length, int maxBytes) => status switch
    {
        GrpcFrameStatus.Compressed => new(GrpcCode.Internal, "grpc: compressed flag set with identity or empty encoding"),
        GrpcFrameStatus.TooLong => new(GrpcCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {maxBytes})"),
        _ => null,
    };

    private static GrpcFrameStatus Peek(ReadOnlySpan<byte> header, long available, int maxBytes, out uint length)
    {
        length = 0;
        if (available < HeaderBytes) return GrpcFrameStatus.Incomplete;
        length = BinaryPrimitives.ReadUInt32BigEndian(header[1..]);
        if (header[0] != 0) return GrpcFrameStatus.Compressed;
        if (length > maxBytes) return GrpcFrameStatus.TooLong;
        return available - HeaderBytes < length ? GrpcFrameStatus.Incomplete : GrpcFrameStatus.Message;
    }
}

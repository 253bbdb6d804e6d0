using System.Buffers;
using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Encodes and decodes the header that precedes every request and response body. Headers are written as Consul writes them, with sorted
/// keys. They can be read from a map with any keys in any order, an array in declaration order, or nil.
/// </summary>
internal static class RpcHeaders
{
    /// <summary>
    /// Maximum header size accepted from a peer. A real header has about 60 bytes, or a few hundred with an error message.
    /// </summary>
    public const int BytesMax = 64 * 1024;

    /// <summary>Field positions in the array encoding. Extra elements are skipped.</summary>
    private const int MethodElement = 0, SeqElement = 1, ErrorElement = 2, UnknownElement = 3;

    /// <summary>Exists only in the map encoding.</summary>
    private const int NoticesElement = -1;

    /// <summary>Map of 2, key <c>Seq</c>.</summary>
    private static ReadOnlySpan<byte> RequestStart => [0x82, 0xa3, (byte)'S', (byte)'e', (byte)'q'];

    /// <summary>Map of 3, key <c>Error</c> with an empty string, key <c>Seq</c>.</summary>
    private static ReadOnlySpan<byte> SuccessStart =>
        [0x83, 0xa5, (byte)'E', (byte)'r', (byte)'r', (byte)'o', (byte)'r', 0xa0, 0xa3, (byte)'S', (byte)'e', (byte)'q'];

    public static void WriteRequest(IBufferWriter<byte> output, ulong seq, RpcName name) =>
        Write(output, RequestStart, seq, name.EncodedField);

    public static void WriteSuccess(IBufferWriter<byte> output, ulong seq, ReadOnlySpan<byte> encodedName) =>
        Write(output, SuccessStart, seq, encodedName);

    public static void WriteSuccess(IBufferWriter<byte> output, ulong seq, ReadOnlySpan<byte> encodedName, WriteNotices notices)
    {
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(4);
        writer.WriteKey("Error"u8);
        writer.WriteString("");
        writer.WriteKey("Notices"u8);
        writer.WriteUInt64(notices.Pack());
        writer.WriteKey("Seq"u8);
        writer.WriteUInt64(seq);
        writer.WriteRaw(encodedName);
    }

    /// <summary>Writes an error response header followed by an empty body.</summary>
    public static void WriteFailure(IBufferWriter<byte> output, ulong seq, ReadOnlySpan<byte> encodedName, string error)
    {
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(3);
        writer.WriteKey("Error"u8);
        writer.WriteString(error);
        writer.WriteKey("Seq"u8);
        writer.WriteUInt64(seq);
        writer.WriteRaw(encodedName);
        writer.WriteMapHeader(0);
    }

    /// <summary>Decodes a request header. Returns false if it is malformed.</summary>
    /// <param name="name">The method name, as a slice of the input.</param>
    public static bool TryReadRequest(ReadOnlySpan<byte> value, out ulong seq, out ReadOnlySpan<byte> name) =>
        TryRead(value, out seq, out name, out _, out _);

    /// <summary>Decodes a response header. Returns false if it is malformed.</summary>
    /// <param name="error">Null if the RPC succeeded.</param>
    public static bool TryReadResponse(ReadOnlySpan<byte> value, out ulong seq, out string? error) =>
        TryReadResponse(value, out seq, out error, out _);

    /// <inheritdoc cref="TryReadResponse(ReadOnlySpan{byte}, out ulong, out string?)"/>
    public static bool TryReadResponse(ReadOnlySpan<byte> value, out ulong seq, out string? error, out WriteNotices notices)
    {
        bool read = TryRead(value, out seq, out _, out ReadOnlySpan<byte> text, out notices);
        error = text.IsEmpty ? null : Encoding.UTF8.GetString(text);
        return read;
    }

    private static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> start, ulong seq, ReadOnlySpan<byte> encodedName)
    {
        output.Write(start);
        new MsgPackWriter(output).WriteUInt64(seq);
        output.Write(encodedName);
    }

    private static bool TryRead(
        ReadOnlySpan<byte> value, out ulong seq, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> error, out WriteNotices notices)
    {
        seq = 0;
        name = default;
        error = default;
        notices = default;
        var reader = new MsgPackReader(value);
        bool isMap = reader.Peek() == MsgPackKind.Map;
        if (!isMap && reader.Peek() != MsgPackKind.Array) return reader.TryReadNil();
        int fields = isMap ? reader.ReadMapHeader() : reader.ReadArrayHeader();
        for (int i = 0; i < fields && !reader.Failed; i++)
        {
            switch (isMap ? GetElement(reader.ReadKey()) : i)
            {
                case MethodElement:
                    name = reader.ReadKey();
                    break;
                case SeqElement:
                    seq = reader.ReadUInt64();
                    break;
                case ErrorElement:
                    error = reader.ReadKey();
                    break;
                case NoticesElement:
                    notices = WriteNotices.Unpack((byte)reader.ReadUInt64());
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return !reader.Failed;
    }

    private static int GetElement(ReadOnlySpan<byte> key)
    {
        if (key.SequenceEqual("Seq"u8)) return SeqElement;
        if (key.SequenceEqual("ServiceMethod"u8)) return MethodElement;
        if (key.SequenceEqual("Error"u8)) return ErrorElement;
        return key.SequenceEqual("Notices"u8) ? NoticesElement : UnknownElement;
    }
}

using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Commands;

/// <summary>
/// Encodes and decodes commands in the wire format: the message type byte followed by one msgpack map. Decoders take the body without the
/// type byte, return false for malformed input and never allocate more than a small multiple of the input size. The same maps, without the
/// type byte, are the bodies of the corresponding RPCs.
/// </summary>
public static class CommandCodec
{
    /// <summary>Flag in the type byte: servers that do not know the type skip the entry.</summary>
    internal const byte IgnoreUnknown = 0x80;

    public static void Encode<T>(T request, IBufferWriter<byte> output)
        where T : class, ICommandRequest => RaftCommands.Get<T>().Encode(request, output);

    internal static bool TryDecode<T>(
        ReadOnlySpan<byte> body, MsgPackCollections.ItemReader<T?> read, [NotNullWhen(true)] out T? request)
        where T : class
    {
        var reader = new MsgPackReader(body);
        request = read(ref reader);
        return !reader.Failed && request is not null;
    }

    /// <summary>Writes the type byte; the body follows.</summary>
    internal static MsgPackWriter Start(CommandType type, IBufferWriter<byte> output, byte flags = 0)
    {
        output.GetSpan(1)[0] = (byte)((byte)type | flags);
        output.Advance(1);
        return new MsgPackWriter(output);
    }
}

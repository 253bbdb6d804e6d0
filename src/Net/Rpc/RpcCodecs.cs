using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>Writes one value as exactly one msgpack value.</summary>
public delegate void RpcEncoder<in T>(MsgPackWriter writer, T value);

/// <summary>
/// Decodes one value. On bad input, a decoder must fail the reader instead of throwing, and its result is ignored. The result must not
/// reference the input.
/// </summary>
public delegate T RpcDecoder<out T>(ref MsgPackReader reader);

/// <summary>An empty request or reply, encoded as an empty map.</summary>
public readonly record struct RpcNothing;

/// <summary>Codecs for <see cref="RpcNothing"/>.</summary>
public static class RpcCodecs
{
    /// <summary>Skips any struct, or nil.</summary>
    public static RpcNothing ReadNothing(ref MsgPackReader reader)
    {
        if (reader.Peek() is MsgPackKind.Map or MsgPackKind.Array or MsgPackKind.Nil) reader.Skip();
        else reader.Fail();
        return default;
    }

    public static void WriteNothing(MsgPackWriter writer, RpcNothing value) => writer.WriteMapHeader(0);

    public static void WriteNothing(MsgPackWriter writer, RpcResult<RpcNothing> reply) => writer.WriteMapHeader(0);
}

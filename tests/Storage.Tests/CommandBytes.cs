using System.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Tests;

/// <summary>Builds manually encoded Raft commands.</summary>
internal static class CommandBytes
{
    public delegate void BodyWriter(MsgPackWriter writer);

    public static byte[] Encode(byte type, BodyWriter write)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([type]);
        write(new MsgPackWriter(output));
        return output.WrittenSpan.ToArray();
    }
}

using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>A method's full name, with its pre-encoded header field.</summary>
internal sealed class RpcName
{
    public RpcName(string text)
    {
        ArgumentException.ThrowIfNullOrEmpty(text);
        Text = text;
        Utf8 = Encoding.UTF8.GetBytes(text);
        EncodedField = Encode(Utf8);
    }

    /// <summary><c>Service.Method</c>.</summary>
    public string Text { get; }

    public byte[] Utf8 { get; }

    /// <summary>The encoded <c>ServiceMethod</c> key and value, which sort last in a header.</summary>
    public byte[] EncodedField { get; }

    /// <summary>Encodes the <c>ServiceMethod</c> field of a header.</summary>
    public static byte[] Encode(ReadOnlySpan<byte> utf8Name)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>(32 + utf8Name.Length);
        var writer = new MsgPackWriter(output);
        writer.WriteKey("ServiceMethod"u8);
        writer.WriteBytes(utf8Name);
        return output.WrittenSpan.ToArray();
    }
}

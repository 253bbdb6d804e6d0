using System.Buffers;
using System.Text;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Tests.Core.Fakes;

/// <summary>Encodes each message into a new array.</summary>
internal sealed class PlainMessages
{
    private readonly ArrayBufferWriter<byte> _writer = new();

    public byte[] Create(in JoinIntent message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in LeaveIntent message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in SerfUserEvent message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in Query message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in QueryResponse message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in Relay message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in SerfKeyRequest message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in SerfKeyResponse message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] Create(in ConflictResponse message) { PlainCodec.Instance.Encode(message, _writer); return Take(); }

    public byte[] NodeFilter(string[] nodes)
    {
        PlainCodec.Instance.EncodeFilter([.. nodes.Select(n => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(n))], _writer);
        return Take();
    }

    public byte[] TagFilter(string tag, string expression)
    {
        PlainCodec.Instance.EncodeFilter(Encoding.UTF8.GetBytes(tag), Encoding.UTF8.GetBytes(expression), _writer);
        return Take();
    }

    private byte[] Take()
    {
        byte[] bytes = _writer.WrittenSpan.ToArray();
        _writer.ResetWrittenCount();
        return bytes;
    }
}

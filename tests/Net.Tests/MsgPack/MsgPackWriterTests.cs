using System.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Tests.MsgPack;

public sealed class MsgPackWriterTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(31)]
    [InlineData(32)]
    [InlineData(70_000)]
    public void Key_is_encoded_like_a_string(int length)
    {
        var key = new ArrayBufferWriter<byte>();
        new MsgPackWriter(key).WriteKey(Enumerable.Repeat((byte)'k', length).ToArray());
        var text = new ArrayBufferWriter<byte>();
        new MsgPackWriter(text).WriteString(new string('k', length));
        Assert.Equal(text.WrittenSpan.ToArray(), key.WrittenSpan.ToArray());
    }
}

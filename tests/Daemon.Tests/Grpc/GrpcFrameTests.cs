using System.Buffers;
using Consul.Fast.Daemon.Grpc.Wire;

namespace Consul.Fast.Daemon.Tests.Grpc;

public sealed class GrpcFrameTests
{
    [Fact]
    public void Message_is_read_only_when_complete()
    {
        byte[] bytes = [0, 0, 0, 0, 2, 7, 8, 0];
        for (int length = 0; length < 7; length++)
        {
            var part = new ReadOnlySequence<byte>(bytes, 0, length);
            Assert.Equal(GrpcFrameStatus.Incomplete, GrpcFrame.TryRead(ref part, 10, out _, out _));
            Assert.Equal(length, part.Length);
        }

        var input = new ReadOnlySequence<byte>(bytes);
        Assert.Equal(GrpcFrameStatus.Message, GrpcFrame.TryRead(ref input, 2, out ReadOnlySequence<byte> message, out uint size));
        Assert.Equal((2U, 1L), (size, input.Length));
        Assert.Equal([7, 8], message.ToArray());
    }

    [Theory]
    [InlineData(new byte[] { 0, 0xff, 0xff, 0xff, 0xff }, GrpcFrameStatus.TooLong)]
    [InlineData(new byte[] { 0, 0, 0, 0, 11 }, GrpcFrameStatus.TooLong)]
    [InlineData(new byte[] { 1, 0, 0, 0, 1 }, GrpcFrameStatus.Compressed)]
    public void Oversized_or_compressed_frame_is_detected_from_its_header(byte[] bytes, object status)
    {
        var input = new ReadOnlySequence<byte>(bytes);
        Assert.Equal((GrpcFrameStatus)status, GrpcFrame.TryRead(ref input, 10, out _, out _));
    }

    [Theory]
    [InlineData("ACL not found", "ACL not found")]
    [InlineData("100% größe\n", "100%25 gr%C3%B6%C3%9Fe%0A")]
    public void Status_messages_are_percent_encoded(string text, string escaped)
    {
        Assert.Equal(escaped, GrpcStatus.Escape(text));
        Assert.Equal(text, GrpcStatus.Unescape(escaped));
    }

    [Theory]
    [InlineData("%")]
    [InlineData("%4")]
    [InlineData("50%zz")]
    public void Invalid_percent_escape_is_left_unchanged(string text) => Assert.Equal(text, GrpcStatus.Unescape(text));
}

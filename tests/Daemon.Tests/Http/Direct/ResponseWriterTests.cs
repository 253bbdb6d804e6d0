using System.Buffers;
using System.Net.Sockets;
using Consul.Fast.Daemon.Http.Direct;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class ResponseWriterTests
{
    /// <summary>Cases: the socket accepts everything; only part of the body; only part of the bytes buffered before the body.</summary>
    [Theory]
    [InlineData(100, 20_000, 1_000_000, true)]
    [InlineData(100, 2_000_000, 4096, false)]
    [InlineData(2_000_000, 20_000, 4096, false)]
    public Task A_shared_body_arrives_complete_and_in_order(int gathered, int body, int socketBytes, bool leavesWhole) =>
        ArrivesAsync(gathered, body, socketBytes, (writer, bytes) =>
        {
            writer.WriteShared(bytes);
            Assert.Equal(gathered + body, writer.UnflushedBytes);
            writer.SendGathered();
            Assert.Equal(leavesWhole, writer.UnflushedBytes == 0);
        });

    /// <summary>Cases: the body is followed by a flush; by more bytes; by another shared body.</summary>
    [Theory]
    [InlineData(0, 1_000_000)]
    [InlineData(0, 4096)]
    [InlineData(100, 1_000_000)]
    [InlineData(100, 4096)]
    [InlineData(50_000, 1_000_000)]
    [InlineData(50_000, 4096)]
    public Task A_zero_copy_body_is_sent_before_later_writes(int following, int socketBytes) =>
        ArrivesAsync(100, 300_000, socketBytes, (writer, bytes) =>
        {
            writer.WriteShared(bytes[..^following]);
            Assert.True(writer.HoldsLittle);
            writer.WriteShared(bytes[^following..]);
        });

    /// <summary>Cases: the socket accepts everything; only a part; nothing, because earlier bytes must be sent first.</summary>
    [Theory]
    [InlineData(0, 1000, 1_000_000, true)]
    [InlineData(0, 2_000_000, 4096, false)]
    [InlineData(100, 1000, 1_000_000, false)]
    public Task A_reused_response_arrives_complete_and_in_order(int gathered, int response, int socketBytes, bool leavesWhole) =>
        ArrivesAsync(gathered, response, socketBytes, (writer, bytes) =>
        {
            writer.Repeat(bytes.Span);
            Assert.Equal(leavesWhole, writer.UnflushedBytes == 0);
        });

    [Fact]
    public async Task A_response_to_a_closed_socket_is_dropped()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var writer = new ResponseWriter(socket);
        socket.Dispose();

        writer.Repeat("answer"u8);

        Assert.True((await writer.FlushAsync()).IsCompleted);
        Assert.Equal(0, writer.UnflushedBytes);
    }

    private static async Task ArrivesAsync(int gathered, int body, int socketBytes, Action<ResponseWriter, ReadOnlyMemory<byte>> send)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        CancellationToken cancellation = deadline.Token;
        using var pair = SocketPair.Open();
        pair.Server.SendBufferSize = socketBytes;
        byte[] all = new byte[gathered + body];
        new Random(1).NextBytes(all);

        var writer = new ResponseWriter(pair.Server);
        writer.Write(all.AsSpan(0, gathered));
        send(writer, all.AsMemory(gathered));
        byte[] received = new byte[all.Length];
        await Task.WhenAll(writer.FlushAsync(cancellation).AsTask(), pair.Client.ReadExactlyAsync(received, cancellation).AsTask());
        Assert.Equal(all, received);
        Assert.False(writer.IsAborted);
    }
}

using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Http.Direct;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class AnswerWriterTests
{
    /// <summary>The socket takes all; a part of the body; a part of what was gathered before it.</summary>
    [Theory]
    [InlineData(100, 20_000, 1_000_000, true)]
    [InlineData(100, 2_000_000, 4096, false)]
    [InlineData(2_000_000, 20_000, 4096, false)]
    public Task A_body_sent_at_once_comes_whole_and_in_order(int gathered, int body, int socketBytes, bool leavesWhole) =>
        ArrivesAsync(gathered, body, socketBytes, (writer, bytes) =>
        {
            ReadOnlyMemory<byte> rest = writer.SendAtOnce(bytes);
            Assert.Equal(leavesWhole, rest.IsEmpty);
            writer.Write(rest.Span);
        });

    /// <summary>The socket takes all; a part; nothing, since other bytes go first.</summary>
    [Theory]
    [InlineData(0, 1000, 1_000_000, true)]
    [InlineData(0, 2_000_000, 4096, false)]
    [InlineData(100, 1000, 1_000_000, false)]
    public Task A_repeated_answer_comes_whole_and_in_order(int gathered, int answer, int socketBytes, bool leavesWhole) =>
        ArrivesAsync(gathered, answer, socketBytes, (writer, bytes) =>
        {
            writer.Repeat(bytes.Span);
            Assert.Equal(leavesWhole, writer.UnflushedBytes == 0);
        });

    [Fact]
    public async Task An_answer_to_a_closed_socket_is_dropped()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var writer = new AnswerWriter(socket);
        socket.Dispose();

        writer.Repeat("answer"u8);

        Assert.True((await writer.FlushAsync()).IsCompleted);
        Assert.Equal(0, writer.UnflushedBytes);
    }

    private static async Task ArrivesAsync(int gathered, int body, int socketBytes, Action<AnswerWriter, ReadOnlyMemory<byte>> send)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        CancellationToken cancellation = deadline.Token;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
        using Socket socket = await listener.AcceptSocketAsync(cancellation);
        (socket.Blocking, socket.SendBufferSize) = (false, socketBytes);
        byte[] all = new byte[gathered + body];
        new Random(1).NextBytes(all);

        var writer = new AnswerWriter(socket);
        writer.Write(all.AsSpan(0, gathered));
        send(writer, all.AsMemory(gathered));
        byte[] received = new byte[all.Length];
        await Task.WhenAll(writer.FlushAsync(cancellation).AsTask(), client.GetStream().ReadExactlyAsync(received, cancellation).AsTask());
        Assert.Equal(all, received);
        Assert.False(writer.IsGone);
    }
}

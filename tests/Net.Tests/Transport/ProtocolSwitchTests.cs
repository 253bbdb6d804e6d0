using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>Tests dispatch on the mode byte of plaintext connections.</summary>
public sealed class ProtocolSwitchTests
{
    [Theory]
    [InlineData(ProtocolMode.Rpc)]
    [InlineData(ProtocolMode.Raft)]
    [InlineData(ProtocolMode.Multiplexed)]
    [InlineData(ProtocolMode.Snapshot)]
    [InlineData(ProtocolMode.Grpc)]
    public async Task Each_mode_goes_to_its_handler_with_every_byte_after_the_first(ProtocolMode mode)
    {
        await using var port = new TestPort();
        var received = new TaskCompletionSource<byte[]>();
        port.Handlers.Serve = async connection =>
        {
            ReadResult read = await connection.Input.ReadAtLeastAsync(3);
            received.SetResult(read.Buffer.ToArray());
            connection.Input.AdvanceTo(read.Buffer.End);
        };
        using Socket socket = await port.ConnectAsync((byte)mode, 7, 8, 9);
        (ProtocolMode seen, TcpConnection connection) = await port.Handlers.NextAsync();
        Assert.Equal(mode, seen);
        Assert.Null(connection.Tls);
        Assert.Equal(socket.LocalEndPoint, connection.RemoteEndPoint);
        Assert.Equal(port.EndPoint, connection.LocalEndPoint);
        Assert.Equal([7, 8, 9], await received.Task.WaitAsync(Until.Deadline));
        await TestPort.ClosedAsync(socket);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(9)]
    [InlineData(0x16)]
    [InlineData(0xff)]
    public async Task Other_mode_bytes_close_the_connection_silently(byte first)
    {
        await using var port = new TestPort();
        using Socket socket = await port.ConnectAsync(first);
        await TestPort.ClosedAsync(socket);
        Assert.Equal(0, port.Handlers.Count);
        Assert.Contains(port.Logger.Lines, line => line.StartsWith("Warning: Rejected", StringComparison.Ordinal) && line.Contains($"byte={first}"));
    }

    [Fact]
    public async Task A_mode_without_handler_is_closed()
    {
        await using var port = new TestPort(handlers: new FewHandlers());
        using Socket socket = await port.ConnectAsync(8);
        await TestPort.ClosedAsync(socket);
    }

    [Fact]
    public async Task A_silent_peer_is_closed_at_the_handshake_timeout()
    {
        await using var port = new TestPort(handshake: TimeSpan.FromMilliseconds(60));
        using Socket socket = await port.ConnectAsync();
        Assert.Equal(0, await socket.ReceiveAsync(new byte[1]).WaitAsync(Until.Deadline));
        await Until.True(() => port.Logger.Lines.Any(static l => l.Contains("reason=handshake timeout")), "logged");
    }

    [Fact]
    public async Task After_the_mode_byte_there_is_no_deadline_and_no_buffer()
    {
        await using var port = new TestPort();
        using Socket quiet = await port.ConnectAsync();
        await Until.True(() => port.Timers.Scheduled == 1, "the deadline runs");
        await quiet.SendAsync(new byte[] { 4 });
        (_, TcpConnection connection) = await port.Handlers.NextAsync();
        Assert.Null(connection.CloseReason);
        Assert.Equal(0, port.Timers.Scheduled);
        Assert.Equal(0, port.Pool.Outstanding);
        Assert.Equal(1, port.Acceptor.Connections);
    }

    [Fact]
    public async Task Zero_handshake_timeout_lets_a_peer_wait_indefinitely()
    {
        await using var port = new TestPort(handshake: TimeSpan.Zero);
        using Socket socket = await port.ConnectAsync();
        await Until.True(() => port.Switch.Connections == 1, "taken");
        await socket.SendAsync(new byte[] { 0 });
        Assert.Equal(ProtocolMode.Rpc, (await port.Handlers.NextAsync()).Mode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_disconnect_before_the_mode_byte_logs_no_warning(bool reset)
    {
        await using var port = new TestPort();
        using Socket socket = await port.ConnectAsync();
        await Until.True(() => port.Switch.Connections == 1, "taken");
        if (reset) socket.Close(0);
        else socket.Close();
        await Until.True(() => port.Acceptor.Connections == 0, "forgotten");
        Assert.DoesNotContain(port.Logger.Lines, static line => line.StartsWith("Warning", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_reset_in_the_middle_of_a_message_ends_the_handler_and_returns_its_block()
    {
        await using var port = new TestPort();
        port.Handlers.Serve = static async connection =>
        {
            while (true)
            {
                // Waits for data that never arrives, so the block stays rented.
                ReadResult read = await connection.Input.ReadAsync();
                connection.Input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (read.IsCompleted) return;
            }
        };
        using Socket socket = await port.ConnectAsync(0, 1, 2);
        await port.Handlers.NextAsync();
        await Until.True(() => port.Pool.Outstanding == 1, "half a message is held");
        socket.Close(0);
        await Until.True(() => port.Acceptor.Connections == 0 && port.Pool.Outstanding == 0, "ended");
        Assert.Contains(port.Logger.Lines, static line => line.StartsWith("Debug: Connection ended", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_failing_handler_affects_only_its_own_connection()
    {
        await using var port = new TestPort();
        port.Handlers.Serve = static _ => throw new InvalidDataException("a bug");
        using Socket first = await port.ConnectAsync(0);
        await TestPort.ClosedAsync(first);
        port.Handlers.Serve = static _ => Task.FromException(new InvalidDataException("another bug"));
        using Socket second = await port.ConnectAsync(0);
        await TestPort.ClosedAsync(second);
        await Until.True(() => port.Logger.Lines.Count(static l => l.StartsWith("Error: Connection handler", StringComparison.Ordinal)) == 2, "logged");
    }

    [Fact]
    public async Task Random_first_bytes_and_garbage_never_hang()
    {
        await using var port = new TestPort(handshake: TimeSpan.FromSeconds(2));
        await SwitchFuzz.RunAsync(port, seed: 1, rounds: 300);
    }

    private sealed class FewHandlers : IProtocolHandlers
    {
        public Task OnRpcAsync(TcpConnection connection) => Task.CompletedTask;

        public Task OnRaftAsync(TcpConnection connection) => Task.CompletedTask;

        public Task OnMultiplexedAsync(TcpConnection connection) => Task.CompletedTask;

        public Task OnSnapshotAsync(TcpConnection connection) => Task.CompletedTask;
    }
}

using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>Tests sockets that connect, accept, read and write on a poller.</summary>
public sealed class PolledOperationsTests : IAsyncLifetime, IDisposable
{
    private readonly SocketPoller _poller = new("test");
    private readonly ITcpListener _listener = SystemNetwork.Instance.Listen(new IPEndPoint(IPAddress.Loopback, 0));
    private ITcpSocket _near = null!;
    private ITcpSocket _far = null!;

    public async ValueTask InitializeAsync()
    {
        _listener.UsePoller(_poller);
        Task<ITcpSocket> accepted = _listener.AcceptAsync(CancellationToken.None).AsTask();
        _near = await SystemNetwork.Instance.ConnectAsync(_listener.LocalEndPoint, source: null, _poller, CancellationToken.None);
        _far = await accepted.WaitAsync(Until.Deadline);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
        _listener.Dispose();
        _poller.Dispose();
    }

    [Fact]
    public async Task A_read_and_a_write_that_wait_together_resume_on_the_poller()
    {
        (Stream near, Stream far) = (_near.OpenStream(), _far.OpenStream());
        byte[] sent = new byte[2 << 20], received = new byte[sent.Length], reply = new byte[8];
        new Random(1).NextBytes(sent);
        Task<SocketPoller?> write = FindThreadAsync(near.WriteAsync(sent)), read = FindThreadAsync(near.ReadExactlyAsync(reply));
        Assert.False(write.IsCompleted);

        await far.WriteAsync(sent.AsMemory(0, reply.Length));
        Assert.Same(_poller, await read.WaitAsync(Until.Deadline));
        await far.ReadExactlyAsync(received).AsTask().WaitAsync(Until.Deadline);
        Assert.Same(_poller, await write.WaitAsync(Until.Deadline));
        Assert.True(sent.AsSpan().SequenceEqual(received) && sent.AsSpan().StartsWith(reply));
    }

    [Fact]
    public async Task A_socket_moves_between_pollers_and_back_to_the_runtime()
    {
        using var other = new SocketPoller("other");
        (Stream near, Stream far) = (_near.OpenStream(), _far.OpenStream());
        foreach (SocketPoller? poller in (SocketPoller?[])[other, null, _poller])
        {
            _near.UsePoller(poller);
            Task<SocketPoller?> read = FindThreadAsync(near.ReadExactlyAsync(new byte[1]));
            await far.WriteAsync(new byte[1]);
            Assert.Same(poller, await read.WaitAsync(Until.Deadline));
        }
    }

    [Fact]
    public async Task A_zero_byte_read_waits_for_data_or_EOF_and_consumes_nothing()
    {
        Stream near = _near.OpenStream();
        byte[] buffer = new byte[2];
        await _far.OpenStream().WriteAsync(new byte[] { 7 });
        Assert.Equal(0, await near.ReadAsync(Memory<byte>.Empty).AsTask().WaitAsync(Until.Deadline));
        Assert.Equal((1, 7), (await near.ReadAsync(buffer), (int)buffer[0]));

        Task<int> waiting = near.ReadAsync(Memory<byte>.Empty).AsTask();
        Assert.False(waiting.IsCompleted);
        _far.Dispose();
        Assert.Equal(0, await waiting.WaitAsync(Until.Deadline));
        Assert.Equal(0, await near.ReadAsync(buffer));
    }

    [Fact]
    public async Task A_drained_socket_is_not_read_before_its_next_event_where_events_are_edge_triggered()
    {
        Stream near = _near.OpenStream();
        byte[] buffer = new byte[8];
        // The first turn lets the poller report the connection. It reports no further event while this test runs on its thread.
        await _poller.YieldAsync();
        await _poller.YieldAsync();
        Deliver(1);
        Assert.Equal(1, await near.ReadAsync(buffer));
        Deliver(2);
        Task<int> read = near.ReadAsync(buffer).AsTask();
        Assert.Equal(!SocketPoller.SupportsStreams, read.IsCompleted);
        Assert.Equal((1, 2), (await read.WaitAsync(Until.Deadline), (int)buffer[0]));

        void Deliver(byte value)
        {
            _far.Native!.Send([value]);
            Assert.True(_near.Native!.Poll(Until.Deadline, SelectMode.SelectRead));
        }
    }

    [Fact]
    public async Task EOF_that_arrives_together_with_data_is_reported()
    {
        Stream near = _near.OpenStream();
        byte[] buffer = new byte[8];
        await _poller.YieldAsync();
        Task<int> read = near.ReadAsync(buffer).AsTask();
        _far.Native!.Send([1, 2]);
        _far.Native.Shutdown(SocketShutdown.Send);

        Assert.Equal(2, await read.WaitAsync(Until.Deadline));
        Assert.Equal(0, await near.ReadAsync(Memory<byte>.Empty).AsTask().WaitAsync(Until.Deadline));
        Assert.Equal(0, await near.ReadAsync(buffer).AsTask().WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Messages_that_are_shorter_or_longer_than_the_buffer_arrive_without_a_further_event()
    {
        (Stream near, Stream far) = (_near.OpenStream(), _far.OpenStream());
        for (int round = 0; round < 1000; round++)
        {
            byte[] sent = new byte[1 + (round % 25)];
            new Random(round).NextBytes(sent);
            Task<byte[]> received = ReceiveOnPollerAsync(near, sent.Length, waitsFirst: round % 2 == 0);
            await far.WriteAsync(sent);
            Assert.Equal(sent, await received.WaitAsync(Until.Deadline));
        }
    }

    [Fact]
    public async Task Cancellation_ends_a_read_and_leaves_the_socket_usable()
    {
        Stream near = _near.OpenStream();
        using var cancellation = new CancellationTokenSource();
        Task<int> read = near.ReadAsync(new byte[1], cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read.WaitAsync(Until.Deadline));

        read = near.ReadAsync(new byte[1]).AsTask();
        await _far.OpenStream().WriteAsync(new byte[1]);
        Assert.Equal(1, await read.WaitAsync(Until.Deadline));
    }

    [Theory]
    [InlineData(true, "use of closed network connection")]
    [InlineData(false, "connection reset by peer")]
    public async Task An_abort_ends_a_pending_read(bool isLocal, string reason)
    {
        Task<int> read = _near.OpenStream().ReadAsync(new byte[1]).AsTask();
        (isLocal ? _near : _far).Abort();
        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => read.WaitAsync(Until.Deadline));
        Assert.Equal(reason, CloseReason.FromException(failure).Text);
    }

    [Fact]
    public async Task Closing_a_listener_ends_its_pending_accept()
    {
        Task<ITcpSocket> accept = _listener.AcceptAsync(CancellationToken.None).AsTask();
        _listener.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => accept.WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task A_dial_to_a_closed_port_names_the_cause()
    {
        IPEndPoint closed = Loopback.ClosedPort();
        DialResult result = await new TcpDialer().DialOnAsync(_poller, closed, "dc1", ProtocolMode.Raft).AsTask().WaitAsync(Until.Deadline);
        Assert.Equal($"dial tcp {closed}: connect: {SocketErrorText.Describe(SocketError.ConnectionRefused)}", result.Error);
    }

    private async Task<byte[]> ReceiveOnPollerAsync(Stream stream, int length, bool waitsFirst)
    {
        await _poller.EnterAsync();
        byte[] buffer = new byte[8];
        List<byte> received = [];
        while (received.Count < length)
        {
            if (waitsFirst) Assert.Equal(0, await stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false));
            received.AddRange(buffer.Take(await stream.ReadAsync(buffer).ConfigureAwait(false)));
        }

        return [.. received];
    }

    /// <summary>Returns the poller on whose thread the operation completes.</summary>
    private static async Task<SocketPoller?> FindThreadAsync(ValueTask operation)
    {
        await operation.ConfigureAwait(false);
        return SocketPoller.Current;
    }
}

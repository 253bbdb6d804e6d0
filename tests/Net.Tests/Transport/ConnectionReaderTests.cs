using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>Checks that the connection reader follows the pipe reader contract and holds no block while idle.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "xunit disposes through IAsyncLifetime.")]
public sealed class ConnectionReaderTests : IAsyncLifetime
{
    private readonly PinnedBlockPool _pool = new(PinnedBlockPool.SmallBlock, 8);
    private Socket _far = null!;
    private Socket _nearSocket = null!;
    private TcpConnection _near = null!;

    private PipeReader Input => _near.Input;

    public async ValueTask InitializeAsync()
    {
        (NetworkStream far, NetworkStream near) = await LoopbackStreams.CreateAsync();
        _far = far.Socket;
        _nearSocket = near.Socket;
        _near = new TcpConnection(near, SystemNetwork.Wrap(near.Socket), null, _pool);
    }

    public async ValueTask DisposeAsync()
    {
        _far.Dispose();
        await _near.DisposeAsync();
        Assert.Equal(0, _pool.Outstanding);
    }

    [Fact]
    public async Task A_spurious_wakeup_does_not_rent_a_block()
    {
        var signals = new SignalStream();
        var input = new ConnectionReader(signals, _nearSocket, _pool);
        Task<ReadResult> waiting = input.ReadAsync().AsTask();
        for (int i = 0; i < 3; i++)
        {
            signals.Give();
            Assert.False(waiting.IsCompleted);
            Assert.Equal(0, _pool.Outstanding);
        }

        await _far.SendAsync("abc"u8.ToArray());
        signals.Give();
        ReadResult read = await waiting.WaitAsync(Until.Deadline);
        Assert.Equal("abc"u8.ToArray(), read.Buffer.ToArray());
        input.AdvanceTo(read.Buffer.End);
        await input.CompleteAsync();
    }

    [Fact]
    public async Task Examined_but_unconsumed_bytes_are_returned_by_the_next_read()
    {
        await _far.SendAsync("head"u8.ToArray());
        ReadResult read = await Input.ReadAsync();
        Input.AdvanceTo(read.Buffer.GetPosition(1), read.Buffer.End);
        Assert.False(Input.TryRead(out _));
        Task<ReadResult> waiting = Input.ReadAsync().AsTask();
        Assert.False(waiting.IsCompleted);
        await _far.SendAsync("tail"u8.ToArray());
        read = await waiting.WaitAsync(Until.Deadline);
        Assert.Equal("eadtail"u8.ToArray(), read.Buffer.ToArray());
        Input.AdvanceTo(read.Buffer.GetPosition(3), read.Buffer.GetPosition(3));
        Assert.True(Input.TryRead(out read));
        Assert.Equal("tail"u8.ToArray(), read.Buffer.ToArray());
        Input.AdvanceTo(read.Buffer.End);
    }

    [Fact]
    public async Task A_multi_block_message_is_assembled_and_its_blocks_returned()
    {
        byte[] sent = new byte[1_000_000];
        new Random(7).NextBytes(sent);
        Task sending = _far.SendAsync(sent).ContinueWith(_ => _far.Shutdown(SocketShutdown.Send), TaskScheduler.Default);
        ReadResult read;
        do
        {
            read = await Input.ReadAsync().AsTask().WaitAsync(Until.Deadline);
            if (!read.IsCompleted) Input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
        while (!read.IsCompleted);
        await sending;
        Assert.Equal(sent, read.Buffer.ToArray());
        Input.AdvanceTo(read.Buffer.End);
        Assert.Equal(0, _pool.Outstanding);
        Assert.True((await Input.ReadAsync()).IsCompleted);
    }

    [Fact]
    public async Task A_canceled_read_consumes_no_data()
    {
        for (int round = 0; round < 50; round++)
        {
            using var cancel = new CancellationTokenSource();
            Task<ReadResult> waiting = Input.ReadAsync(cancel.Token).AsTask();
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await _far.SendAsync(new byte[] { (byte)round });
            ReadResult read = await Input.ReadAsync().AsTask().WaitAsync(Until.Deadline);
            Assert.Equal(round, read.Buffer.FirstSpan[0]);
            Input.AdvanceTo(read.Buffer.End);
        }

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Input.ReadAsync(new CancellationToken(true)).AsTask());
    }

    [Fact]
    public async Task Concurrent_reads_and_reads_after_completion_throw()
    {
        Task<ReadResult> waiting = Input.ReadAsync().AsTask();
        await Assert.ThrowsAsync<InvalidOperationException>(() => Input.ReadAsync().AsTask());
        Input.CancelPendingRead();
        await waiting;
        await Input.CompleteAsync();
        Assert.Throws<InvalidOperationException>(() => Input.TryRead(out _));
    }
}

using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

public sealed class SocketPollerTests : IAsyncLifetime, IDisposable
{
    private readonly SocketPoller _poller = new("test");
    private NetworkStream _near = null!;
    private NetworkStream _far = null!;
    private PolledSocket _polled = null!;

    public async ValueTask InitializeAsync()
    {
        (_far, _near) = await LoopbackStreams.CreateAsync();
        _polled = _poller.Add(_near.Socket);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        _polled.Dispose();
        _near.Dispose();
        _far.Dispose();
        _poller.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(512)]
    [InlineData(1 << 20)]
    public async Task All_bytes_and_EOF_arrive_for_any_chunk_size(int available)
    {
        var random = new Random(available);
        byte[] sent = new byte[Math.Min(available * 2000, 4 << 20)];
        random.NextBytes(sent);
        Task<byte[]> received = ReadToEndAsync(available);
        for (int at = 0, length; at < sent.Length; at += length)
            await _far.WriteAsync(sent.AsMemory(at, length = Math.Min(random.Next(1, 3 * available), sent.Length - at)));
        _far.Socket.Shutdown(SocketShutdown.Send);
        Assert.Equal(sent, await received.WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Posted_work_runs_on_the_poller_and_is_not_lost_on_dispose()
    {
        // xunit may start this test on the thread where the previous one ended, which can be another poller's.
        Assert.Null(await Task.Run(static () => SocketPoller.Current));
        for (int i = 0; i < 100; i++) Assert.Same(_poller, await Post().WaitAsync(Until.Deadline));
        Task<SocketPoller?>[] last = [.. Enumerable.Range(0, 100).Select(_ => Post())];
        _poller.Dispose();
        Assert.Null(await Post().WaitAsync(Until.Deadline));
        Assert.All(await Task.WhenAll(last).WaitAsync(Until.Deadline), poller => Assert.Same(_poller, poller));

        Task<SocketPoller?> Post()
        {
            var ran = new TaskCompletionSource<SocketPoller?>(TaskCreationOptions.RunContinuationsAsynchronously);
            _poller.Post(new WorkItem(() => ran.SetResult(SocketPoller.Current)));
            return ran.Task;
        }
    }

    [Fact]
    public async Task Disconnect_is_signaled_only_after_all_data_is_read()
    {
        await _far.WriteAsync("last"u8.ToArray());
        _far.Socket.Shutdown(SocketShutdown.Send);
        await _polled.WaitAsync();
        Assert.False(_polled.Aborted.IsCancellationRequested);
        Assert.Equal("last"u8.ToArray(), await ReadToEndAsync(100).WaitAsync(Until.Deadline));
        await Until.True(() => _polled.Aborted.IsCancellationRequested, "the peer is gone");
    }

    [Theory]
    [InlineData("closed")]
    [InlineData("reset")]
    [InlineData("closed here")]
    public async Task Disconnect_notifies_only_current_listeners_without_a_read(string how)
    {
        bool isEarlierReported = false;
        _polled.Aborted.Register(() => isEarlierReported = true);
        _polled.ForgetListeners();
        var notified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _polled.Aborted.Register(notified.SetResult);
        if (how == "closed") _far.Socket.Shutdown(SocketShutdown.Send);
        if (how == "reset") _far.Socket.Close(0);
        if (how == "closed here")
        {
            _near.Socket.Dispose();
            _polled.OnClosed();
        }

        await notified.Task.WaitAsync(Until.Deadline);
        Assert.False(isEarlierReported);
    }

    private async Task<byte[]> ReadToEndAsync(int available)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[available];
        while (true)
        {
            await _polled.WaitAsync().ConfigureAwait(false);
            if (!_polled.TryReceive(buffer, out int count)) continue;
            if (count == 0) return all.ToArray();
            all.Write(buffer, 0, count);
        }
    }
}

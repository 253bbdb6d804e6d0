using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Tests.Yamux;

/// <summary>Tests timeouts and cancellation, using short timeouts.</summary>
public sealed class DeadlineTests
{
    private static readonly TimeSpan s_short = TimeSpan.FromMilliseconds(60);

    [Fact]
    public async Task Keepalive_timeout_ends_the_session()
    {
        var settings = new YamuxSettings { KeepAliveInterval = s_short, WriteTimeout = s_short };
        await using var test = new SessionUnderTest(settings: settings, time: new FakeTimeProvider());
        await test.AdvanceAsync(s_short);
        await test.Peer.ExpectAsync(FrameType.Ping, FrameFlags.Syn, 0, 0);
        await test.Session.WhenWrittenAsync().WaitAsync(Until.Deadline);
        for (int i = 0; i < 2; i++) await test.AdvanceAsync(s_short);
        await test.ExpectEndAsync("keepalive timeout");
        Assert.Contains(test.Logged, line => line.Contains("keepalive timeout", StringComparison.Ordinal));
        Assert.Null(await test.Peer.ReadAsync());
    }

    /// <summary>On a slow link, the ping reply is queued behind earlier data.</summary>
    [Fact]
    public async Task Any_frame_after_a_ping_keeps_the_session_alive()
    {
        var settings = new YamuxSettings { KeepAliveInterval = s_short, PingTimeout = TimeSpan.FromMilliseconds(500) };
        await using var test = new SessionUnderTest(settings: settings, time: new FakeTimeProvider());
        await test.AdvanceAsync(s_short);
        await test.Peer.ExpectAsync(FrameType.Ping, FrameFlags.Syn, 0, 0);
        for (uint i = 0; i < 30; i++)
        {
            await test.AdvanceAsync(s_short);
            await test.Peer.SendAsync(RawPeer.Frame(FrameType.Ping, FrameFlags.Syn, 0, i));
            await test.Peer.ExpectAsync(FrameType.Ping, FrameFlags.Ack, 0, i);
        }

        Assert.True(test.Session.IsOpen);
        for (int i = 0; i < 2; i++) await test.AdvanceAsync(settings.PingTimeout.Value);
        await test.ExpectEndAsync("keepalive timeout");
    }

    [Fact]
    public async Task Acked_pings_keep_the_session_open_and_ping_IDs_increase()
    {
        var settings = new YamuxSettings { KeepAliveInterval = s_short, WriteTimeout = Until.Deadline };
        await using var test = new SessionUnderTest(settings: settings);
        for (uint number = 0; number < 4; number++)
        {
            await test.Peer.ExpectAsync(FrameType.Ping, FrameFlags.Syn, 0, number);
            await test.Peer.SendAsync(RawPeer.Frame(FrameType.Ping, FrameFlags.Ack, 0, number));
        }

        Assert.True(test.Session.IsOpen);
    }

    [Fact]
    public async Task Write_that_hangs_ends_the_session()
    {
        var time = new FakeTimeProvider();
        await using var test = new SessionUnderTest(settings: new YamuxSettings { WriteTimeout = s_short }, capacity: 1000, time: time);
        YamuxStream stream = test.Open();
        await stream.SendAsync(new byte[5000]);
        await time.AdvanceUntil(s_short, () => test.Run.IsCompleted);
        await test.ExpectEndAsync("connection write timeout");
        Assert.Equal("session shutdown", stream.Failure);
    }

    [Fact]
    public async Task Stream_that_is_never_acknowledged_ends_the_session()
    {
        var time = new FakeTimeProvider();
        await using var test = new SessionUnderTest(YamuxRole.Client, new YamuxSettings { StreamOpenTimeout = s_short }, time: time);
        await test.Open().SendAsync(new byte[5]);
        await time.AdvanceUntil(s_short, () => test.Run.IsCompleted);
        await test.ExpectEndAsync("stream open timeout");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(8)]
    public async Task Ack_fin_or_reset_cancels_the_stream_open_timeout(int response)
    {
        var settings = new YamuxSettings { StreamOpenTimeout = s_short };
        await using var test = new SessionUnderTest(YamuxRole.Client, settings, time: new FakeTimeProvider());
        YamuxStream stream = test.Open();
        await stream.SendAsync(new byte[5]);
        await test.Peer.SendAsync(RawPeer.Update(1, (FrameFlags)response));
        await test.AdvanceAsync(s_short * 4);
        Assert.True(test.Session.IsOpen);
    }

    [Fact]
    public async Task Stream_that_the_peer_does_not_close_is_reset()
    {
        await using var test = new SessionUnderTest(YamuxRole.Client, new YamuxSettings { StreamCloseTimeout = s_short });
        YamuxStream stream = test.Open();
        await stream.SendAsync(new byte[5]);
        await test.Peer.ExpectAsync(FrameType.Data, FrameFlags.Syn, 1, 5);
        stream.Close();
        await test.Peer.ExpectAsync(FrameType.WindowUpdate, FrameFlags.Fin, 1, 0);
        await test.Peer.ExpectAsync(FrameType.WindowUpdate, FrameFlags.Rst, 1, 0);
        Assert.True(await stream.IsAtEndAsync());
        Assert.Equal("stream closed", stream.Failure);
        Assert.Equal(0, test.Session.StreamCount);
        Assert.True(test.Session.IsOpen);
        Assert.Contains(test.Logged, line => line.Contains("not closed by the peer", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Reads_and_flushes_can_be_cancelled()
    {
        await using var test = new SessionUnderTest(YamuxRole.Client);
        YamuxStream stream = test.Open();
        using var cancel = new CancellationTokenSource();
        Task<ReadResult> read = stream.Input.ReadAsync(cancel.Token).AsTask();
        stream.Output.Write(new byte[500_000]);
        Task<FlushResult> flush = stream.Output.FlushAsync(cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => flush);

        read = stream.Input.ReadAsync().AsTask();
        flush = stream.Output.FlushAsync().AsTask();
        stream.Input.CancelPendingRead();
        stream.Output.CancelPendingFlush();
        Assert.True((await read.WaitAsync(Until.Deadline)).IsCanceled);
        Assert.True((await flush.WaitAsync(Until.Deadline)).IsCanceled);
        await test.Peer.SendAsync(RawPeer.Update(1, FrameFlags.Ack), RawPeer.Data(1, "ok"u8));
        stream.Input.AdvanceTo(default);
        Assert.Equal("ok"u8.ToArray(), await stream.ReceiveAsync(2));
    }
}

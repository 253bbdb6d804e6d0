using System.Collections.Concurrent;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Yamux;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Tests.Yamux;

/// <summary>A session connected to a manually driven peer. Disposal checks that every block was returned.</summary>
internal sealed class SessionUnderTest : IYamuxAcceptor, ILogger, IAsyncDisposable
{
    private readonly PinnedBlockPool _pool = new();
    private readonly TimerWheel _timers;

    public SessionUnderTest(
        YamuxRole role = YamuxRole.Server, YamuxSettings? settings = null, int capacity = 0, bool accepts = true, TimeProvider? time = null)
    {
        _timers = new TimerWheel(time);
        var duplex = new MemoryDuplex(capacity: capacity);
        Peer = new RawPeer(duplex.Right);
        End = duplex.Left;
        Session = new YamuxSession(
            duplex.Left, duplex.Left.Input, role, settings ?? new YamuxSettings(), _timers, _pool, accepts ? this : null, this);
        Run = CloseAfterAsync(Session.RunAsync());
    }

    public YamuxSession Session { get; }

    public RawPeer Peer { get; }

    public MemoryEnd End { get; }

    /// <summary>Completes when the read loop has exited and the connection is closed.</summary>
    public Task Run { get; }

    public ConcurrentQueue<YamuxStream> Accepted { get; } = new();

    public ConcurrentQueue<YamuxStream> Opened { get; } = new();

    public ConcurrentQueue<string> Logged { get; } = new();

    /// <summary>Called for each accepted stream, after it is recorded.</summary>
    public Action<YamuxStream>? OnAccept { get; set; }

    public int Blocks => _pool.Outstanding;

    public void OnStream(YamuxStream stream)
    {
        Accepted.Enqueue(stream);
        OnAccept?.Invoke(stream);
    }

    public YamuxStream Open()
    {
        Assert.True(Session.TryOpenStream(out YamuxStream? stream));
        Opened.Enqueue(stream!);
        return stream!;
    }

    /// <summary>Opens a stream from the peer and consumes the session's ACK.</summary>
    public async Task<YamuxStream> AcceptAsync(uint id)
    {
        await Peer.SendAsync(RawPeer.Update(id, FrameFlags.Syn));
        await Peer.ExpectAsync(FrameType.WindowUpdate, FrameFlags.Ack, id, 0);
        YamuxStream stream = Accepted.Last();
        Assert.Equal(id, stream.Id);
        return stream;
    }

    /// <summary>Advances the session's fake clock, and waits until the timers that became due have run.</summary>
    public async Task AdvanceAsync(TimeSpan span)
    {
        // The first marker can fire before other entries of the same tick. The second fires in a later tick.
        foreach (TimeSpan step in (TimeSpan[])[span, TimerWheel.Resolution])
        {
            var marker = new Marker();
            _timers.Schedule(marker, step - TimerWheel.Resolution);
            ((FakeTimeProvider)_timers.Time).Advance(step);
            await Until.True(() => marker.HasFired);
        }
    }

    public async Task ExpectEndAsync(string text)
    {
        await Run.WaitAsync(Until.Deadline);
        Assert.Equal(text, Session.CloseText);
        Assert.False(Session.IsOpen);
    }

    public async ValueTask DisposeAsync()
    {
        await Session.CloseAsync();
        await Run.WaitAsync(Until.Deadline);
        foreach (YamuxStream stream in Accepted.Concat(Opened)) await stream.Input.CompleteAsync();
        Assert.Equal(0, _pool.Outstanding);
        _timers.Dispose();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Logged.Enqueue(formatter(state, exception) + exception);

    private async Task CloseAfterAsync(Task run)
    {
        await run.ConfigureAwait(false);
        await End.DisposeAsync().ConfigureAwait(false);
    }

    private sealed class Marker : TimerEntry
    {
        public bool HasFired { get; private set; }

        protected internal override void OnTimer() => HasFired = true;
    }
}

/// <summary>Helpers for reading and writing whole messages.</summary>
internal static class StreamExtensions
{
    public static Task SendAsync(this YamuxStream stream, ReadOnlyMemory<byte> bytes) =>
        stream.Output.WriteAsync(bytes).AsTask().WaitAsync(Until.Deadline);

    /// <summary>Reads exactly the given number of bytes, or fewer if the stream ends first.</summary>
    public static async Task<byte[]> ReceiveAsync(this YamuxStream stream, int count)
    {
        byte[] bytes = new byte[count];
        int at = 0;
        while (at < count)
        {
            System.IO.Pipelines.ReadResult result = await stream.Input.ReadAsync().AsTask().WaitAsync(Until.Deadline);
            var part = result.Buffer.Slice(0, Math.Min(result.Buffer.Length, count - at));
            System.Buffers.BuffersExtensions.CopyTo(part, bytes.AsSpan(at));
            at += (int)part.Length;
            stream.Input.AdvanceTo(part.End);
            if (result.IsCompleted && part.Length == 0) break;
        }

        return bytes[..at];
    }

    public static async Task<bool> IsAtEndAsync(this YamuxStream stream)
    {
        System.IO.Pipelines.ReadResult result = await stream.Input.ReadAsync().AsTask().WaitAsync(Until.Deadline);
        bool end = result.IsCompleted && result.Buffer.IsEmpty;
        stream.Input.AdvanceTo(result.Buffer.Start);
        return end;
    }
}

using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Http2;

/// <summary>
/// A server-side HTTP/2 (RFC 9113) connection for RPCs whose messages are short, and which may stream for months. A server has
/// thousands of idle connections, so an idle connection holds no buffer, thread or HPACK table.
/// </summary>
/// <remarks>
/// A single read loop handles frames and starts responses. There is no writer thread: the first sender becomes the writer and also sends
/// what others queue in the meantime. One lock guards the streams and queues; service code never runs under it. Priorities and server push
/// are not supported. A connection can also be the client of a single request; see <see cref="Connect"/>.
/// </remarks>
public sealed partial class Http2Connection : TimerEntry, IThreadPoolWorkItem, IDisposable
{
    /// <summary>The client connection preface, sent before the first frame.</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>How long to wait for the peer to accept the final frames, such as GOAWAY.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Stream _output;
    private readonly PipeReader _input;
    private readonly IHttp2Service _service;
    private readonly TimerWheel _timers;
    private readonly Dictionary<int, Http2Stream> _streams = [];
    private bool _isOver;

    /// <param name="input">The source of frames, positioned after the preface.</param>
    /// <param name="output">The plain or TLS stream that frames are written to.</param>
    public Http2Connection(Stream output, PipeReader input, IHttp2Service service, TimerWheel timers)
    {
        ArgumentNullException.ThrowIfNull(service);
        _output = output;
        _input = input;
        _service = service;
        _timers = timers;
        _control = new BlockBuffer(PinnedBlockPool.Small);
    }

    /// <summary>The peer's address; null if it is unknown.</summary>
    public IPEndPoint? RemoteEndPoint { get; init; }

    /// <summary>Maximum concurrent streams.</summary>
    public int StreamsMax { get; init; } = 64 * 1024;

    /// <summary>
    /// Whether to write one small block at a time. OpenSSL keeps buffers as large as a connection's largest write, so this saves memory on
    /// TLS connections that rarely send much.
    /// </summary>
    public bool WritesSmallBlocks { get; init; }

    public Http2KeepAlive KeepAlive { get; init; } = Http2KeepAlive.Default;

    /// <summary>Why the connection has ended or is about to: a GOAWAY, a protocol error or a missing ping reply. Otherwise null.</summary>
    public string? EndReason
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Number of open streams.</summary>
    internal int StreamCount
    {
        get
        {
            lock (_gate) return _streams.Count;
        }
    }

    /// <summary>Serves the connection until it ends. The caller must close it.</summary>
    /// <returns>The peer's protocol error, or null.</returns>
    public async Task<string?> RunAsync()
    {
        Greet();
        _timers.Schedule(this, KeepAlive.Interval);
        Http2ConnectionError? error = null;
        try
        {
            while (error is null)
            {
                ReadResult read = await _input.ReadAsync();
                ReadOnlySequence<byte> rest = read.Buffer;
                error = TakeFrames(ref rest);
                _input.AdvanceTo(rest.Start, rest.End);
                if (read.IsCompleted) break;
                await AwaitCapacityAsync();
            }
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            // Finish() below notifies the streams.
        }

        if (error is { } wrong) SayGoodbye(wrong);
        EndReason ??= _isSilent ? "no reply to a keepalive ping" : error?.Text;
        Finish();
        await EndWritingAsync();
        return error?.Text;
    }

    /// <summary>Releases the buffers. Call after the connection has ended.</summary>
    public void Dispose()
    {
        lock (_gate) _control.Dispose();
    }

    /// <summary>Sends the ping or closes the connection, as decided by <see cref="OnTimer"/>.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        if (_isSilent) BreakWrite();
        else SendKeepAlive();
    }

    /// <summary>Checks whether anything has been received since the last timer tick.</summary>
    protected internal override void OnTimer()
    {
        if (_hasReceived)
        {
            (_hasReceived, _isPingPending) = (false, false);
            _timers.Schedule(this, KeepAlive.Interval);
            return;
        }

        _isSilent = _isPingPending;
        _isPingPending = true;
        if (!_isSilent) _timers.Schedule(this, KeepAlive.Timeout);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <inheritdoc cref="Http2Stream.Aborted"/>
    internal CancellationToken GetAbortToken(Http2Stream stream)
    {
        lock (_gate)
        {
            if (stream.IsClosed) return new CancellationToken(canceled: true);
            return (stream.AbortSource ??= new CancellationTokenSource()).Token;
        }
    }

    /// <summary>Closes all streams once the connection has ended.</summary>
    private void Finish()
    {
        Http2Stream[] left;
        lock (_gate)
        {
            _isOver = true;
            left = [.. _streams.Values];
            foreach (Http2Stream stream in left) Remove(stream);
        }

        _timers.Cancel(this);
        foreach (Http2Stream stream in left) stream.AbortSource?.Cancel();
    }

    /// <summary>Removes a stream and fails its pending write. The caller must hold the lock.</summary>
    private void Remove(Http2Stream stream)
    {
        _streams.Remove(stream.Id);
        stream.IsClosed = true;
        stream.Unsent = default;
        stream.Wake(isWritten: false);
    }
}

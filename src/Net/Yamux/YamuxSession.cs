using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Yamux;

/// <summary>
/// Multiplexes streams over one connection with yamux, the protocol of Consul's multiplexed RPC port. Acts as client or server.
/// </summary>
/// <remarks>
/// <para>Threading: one read loop (<see cref="RunAsync"/>) handles frames and wakes parked readers inline. There is no writer thread: a
/// thread that queues data while no write is in flight becomes the writer and also sends what other threads queue meanwhile. One lock
/// guards the stream table, the queues and the send side of all streams; no stream owner code runs under it. Each stream's receive side has
/// its own lock, which may be taken under the session lock, never the reverse.</para>
/// <para>The session does not own the connection: its creator closes the connection after <see cref="RunAsync"/> completes. The session
/// disposes the stream only to abort a write that is blocked when the session ends.</para>
/// </remarks>
public sealed partial class YamuxSession : IAsyncDisposable
{
    /// <summary>Initial and minimum window size for each direction of a stream, in bytes.</summary>
    internal const int InitialWindow = 256 * 1024;

    /// <summary>The largest receive window. Linux's default limit of a TCP send buffer has the same size.</summary>
    internal const int WindowMax = 4 * 1024 * 1024;

    private const uint IdMax = uint.MaxValue - 1;

    /// <summary>Maximum number of stream objects a session retains for reuse; matches what a caller pool retains.</summary>
    private const int SpareMax = 64;

    private readonly Stream _stream;
    private readonly PipeReader _input;
    private readonly YamuxSettings _settings;
    private readonly TimerWheel _timers;
    private readonly MemoryPool<byte> _pool;
    private readonly IYamuxAcceptor? _acceptor;
    private readonly ILogger _logger;
    private readonly object? _peer;

    private readonly StreamTable _table = new();
    private YamuxStream? _spare;
    private int _spares;
    private uint _nextId;
    private int _inbound;
    private int _unacknowledged;
    private TaskCompletionSource? _openWait;
    private bool _localGoAway;
    private volatile bool _remoteGoAway;
    private volatile bool _ended;
    private volatile string? _closeText;
    private bool _limitLogged;
    private long _unread;

    /// <param name="stream">Where frames are written; plain or TLS.</param>
    /// <param name="input">Where frames are read; completed by <see cref="RunAsync"/>.</param>
    /// <param name="timers">Tracks all of the session's deadlines with a single timer entry.</param>
    /// <param name="pool">Blocks for queued and unread bytes.</param>
    /// <param name="acceptor">Accepts inbound streams; if null, they are reset.</param>
    /// <param name="peer">Identifies the peer in log messages; only its string form is used.</param>
    public YamuxSession(Stream stream, PipeReader input, YamuxRole role, YamuxSettings settings, TimerWheel timers, MemoryPool<byte> pool,
        IYamuxAcceptor? acceptor, ILogger logger, object? peer = null)
    {
        _stream = stream;
        _input = input;
        _settings = settings;
        _timers = timers;
        _pool = pool;
        _acceptor = acceptor;
        _logger = logger;
        _peer = peer;
        _nextId = role == YamuxRole.Client ? 1u : 2u;
        _control = new BlockBuffer(pool);
        _onWritten = OnWritten;
        _writeHeld = new WorkItem(WriteHeld);
        _timer = new YamuxTimer(this);
    }

    /// <summary>Whether new streams can be opened; false once the session has ended or the peer has sent GoAway.</summary>
    public bool IsOpen => !_ended && !_remoteGoAway;

    /// <summary>
    /// The reason the session ended, or null while it is running: <c>EOF</c> or <c>session shutdown</c> for an orderly close, <c>keepalive
    /// timeout</c>, <c>connection write timeout</c>, a protocol error name, or an I/O error message.
    /// </summary>
    public string? CloseText => _closeText;

    /// <summary>The reason no stream can be opened, or null if one can be (possibly after waiting).</summary>
    public string? OpenFailure =>
        _ended ? YamuxStream.SessionShutdown
        : _remoteGoAway ? "remote end is not accepting connections"
        : Volatile.Read(ref _nextId) >= IdMax ? "streams exhausted"
        : null;

    /// <summary>Number of open streams, inbound and outbound.</summary>
    public int StreamCount => _table.Count;

    /// <summary>Bytes received but not yet read by stream owners, rounded up to whole blocks per stream.</summary>
    public long UnreadBytes => Volatile.Read(ref _unread);

    /// <summary>Whether receive windows may grow: unread data takes less than a quarter of each limit, even with a full window.</summary>
    internal bool HasSpareBudget => UnreadBytes + WindowMax <= _settings.SessionReceiveMax / 4
        && _settings.ReceiveBudget.Used + WindowMax <= _settings.ReceiveBudget.BytesMax / 4;

    internal Lock Gate { get; } = new();

    /// <summary>
    /// Ends the session immediately: every stream fails with <c>session shutdown</c>, queued bytes are dropped, and no GoAway frame is
    /// sent. Does not wait for <see cref="RunAsync"/>, which completes shortly after, so it is safe to call from any context.
    /// </summary>
    public ValueTask CloseAsync()
    {
        End(YamuxStream.SessionShutdown);
        return ValueTask.CompletedTask;
    }

    /// <summary>Same as <see cref="CloseAsync"/>.</summary>
    public ValueTask DisposeAsync() => CloseAsync();

    /// <summary>
    /// Sends GoAway, telling the peer not to open new streams; any it still opens are reset. Existing streams are unaffected.
    /// </summary>
    public void GoAway()
    {
        bool claimed;
        lock (Gate)
        {
            if (_ended || _localGoAway) return;
            _localGoAway = true;
            QueueControl(new FrameHeader(FrameType.GoAway, FrameFlags.None, 0, (uint)GoAwayCode.Normal));
            claimed = ClaimWriter();
        }

        if (claimed) Pump();
    }

    /// <summary>Charges unread bytes to the receive budgets. Returns false if a budget is exceeded.</summary>
    internal bool TryHoldUnread(long bytes)
    {
        long held = Interlocked.Add(ref _unread, bytes);
        _settings.ReceiveBudget.Add(bytes);
        return held <= _settings.SessionReceiveMax && !_settings.ReceiveBudget.IsExceeded(held);
    }

    internal void ReleaseUnread(long bytes)
    {
        Interlocked.Add(ref _unread, -bytes);
        _settings.ReceiveBudget.Add(-bytes);
    }

    /// <summary>Ends the session and wakes all pending reads, writes and opens. Idempotent: the first reason is retained.</summary>
    private void End(string text)
    {
        YamuxStream[] streams;
        TaskCompletionSource? openers;
        TaskCompletionSource? control;
        lock (Gate)
        {
            if (_ended) return;
            _closeText = text;
            _ended = true;
            streams = _table.Drain();
            foreach (YamuxStream stream in streams) Fail(stream, YamuxStream.SessionShutdown);
            _control.Clear();
            _spare = null;
            (openers, _openWait) = (_openWait, null);
            (control, _controlWait) = (_controlWait, null);
        }

        YamuxLog.Ended(_logger, _peer, text);
        _timers.Cancel(_timer);
        foreach (YamuxStream stream in streams) stream.Reader.End(stream.Id);
        openers?.TrySetResult();
        control?.TrySetResult();
        Interlocked.MemoryBarrier();
        if (_writePending) BreakWrite();
        _input.CancelPendingRead();
    }
}

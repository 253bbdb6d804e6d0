using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Yamux;

/// <summary>One stream of a session: a duplex byte channel with its own flow control. An idle stream holds no buffer.</summary>
/// <remarks>
/// Supports one reader and one writer at a time; the two halves are independent. The owner (the opener or the <see cref="IYamuxAcceptor"/>)
/// calls <see cref="Release"/> once and must not use the stream or its halves afterwards, because the object is reused for another stream.
/// </remarks>
public sealed class YamuxStream : IDuplexPipe
{
    internal const string ConnectionReset = "connection reset";
    internal const string SessionShutdown = "session shutdown";
    internal const string StreamClosed = "stream closed";

    private volatile string? _failure;

    internal YamuxStream(YamuxSession session, MemoryPool<byte> pool)
    {
        Session = session;
        Reader = new YamuxStreamReader(this, pool);
        Writer = new YamuxStreamWriter(this, pool);
        Queued = new BlockBuffer(pool);
    }

    /// <summary>The stream ID on the wire.</summary>
    public uint Id { get; private set; }

    public YamuxSession Session { get; }

    /// <summary>
    /// Data from the peer. A parked read resumes inline on the session's read loop, so its continuation must not block. Completes when the
    /// peer closes its direction, the stream is reset or the session ends; see <see cref="Failure"/> for the reason. Advancing the reader
    /// grows the peer's send window.
    /// </summary>
    public PipeReader Input => Reader;

    /// <summary>
    /// Data to the peer. A flush completes synchronously while less than 64 KiB are queued on the stream, otherwise once half of that has
    /// been sent. The flush result is marked completed when the stream accepts no more data. Completing the writer sends what was written
    /// and closes this direction.
    /// </summary>
    public PipeWriter Output => Writer;

    /// <summary>
    /// The reason the stream ended abnormally, or null: <c>connection reset</c> (by the peer, or by a local limit), <c>session
    /// shutdown</c>, or <c>stream closed</c> (reset locally, or the peer never closed its direction).
    /// </summary>
    public string? Failure
    {
        get => _failure;
        internal set => _failure = value;
    }

    /// <summary>Cancelled when the stream gets a <see cref="Failure"/>. Callbacks run on the thread pool. Allocated on demand.</summary>
    public CancellationToken Failed
    {
        get
        {
            lock (Session.Gate) return Failure is null ? (FailedSource ??= new()).Token : new CancellationToken(canceled: true);
        }
    }

    /// <summary>Like <see cref="Failed"/>, but also cancelled when the peer closes its direction.</summary>
    public CancellationToken InputEnded
    {
        get
        {
            lock (Session.Gate)
                return Failure is null && !IsRemoteClosed ? (InputEndedSource ??= new()).Token : new CancellationToken(canceled: true);
        }
    }

    internal YamuxStreamReader Reader { get; }

    internal YamuxStreamWriter Writer { get; }

    // Everything below is guarded by the session lock.

    /// <summary>Bytes flushed but not yet sent.</summary>
    internal BlockBuffer Queued { get; }

    internal CancellationTokenSource? FailedSource { get; private set; }

    internal CancellationTokenSource? InputEndedSource { get; private set; }

    internal long SendWindow { get; set; }

    internal long ReceiveWindow { get; set; }

    /// <summary>The peer opened the stream.</summary>
    internal bool IsInbound { get; private set; }

    /// <summary>The stream was opened locally and its SYN has not been sent yet.</summary>
    internal bool IsSynPending { get; set; }

    /// <summary>The stream was opened locally and the peer has not acknowledged it; it counts against the backlog.</summary>
    internal bool IsUnacknowledged { get; set; }

    /// <summary>A FIN is to be sent after the queued data.</summary>
    internal bool IsFinQueued { get; set; }

    internal bool IsFinSent { get; set; }

    /// <summary>The peer has closed its direction.</summary>
    internal bool IsRemoteClosed { get; set; }

    /// <summary>The stream has been removed from the session's table.</summary>
    internal bool IsRemoved { get; set; }

    /// <summary>The owner has released the stream.</summary>
    internal bool IsReleased { get; set; }

    /// <summary>When the stream times out, on the session's timer clock; valid only while the stream is in a deadline list.</summary>
    internal long Deadline { get; set; }

    internal StreamLink SendLink;

    internal StreamLink TimedLink;

    /// <summary>Next object in the session's free list.</summary>
    internal YamuxStream? NextSpare { get; set; }

    /// <summary>Whether the stream has a frame ready to send.</summary>
    internal bool CanSend => Queued.IsEmpty ? IsSynPending || (IsFinQueued && !IsFinSent) : SendWindow > 0;

    /// <summary>Flushes <see cref="Output"/>, and completes when the stream's queue is empty, however little it held.</summary>
    public ValueTask<FlushResult> SendAllAsync() => Session.Flush(this, mark: 1, CancellationToken.None);

    /// <summary>Half-closes the stream: the peer sees EOF after all flushed data. Reading is unaffected.</summary>
    public void Close() => Session.CloseStream(this);

    /// <summary>Aborts both directions immediately; queued data is dropped and the peer sees a reset.</summary>
    public void Reset() => Session.ResetStream(this, Id, StreamClosed);

    /// <summary>
    /// Releases the object for reuse. Closes the stream if it is still open and drops any further data from the peer. Must not be called
    /// while a read or flush is pending on this stream.
    /// </summary>
    public void Release() => Session.ReleaseStream(this);

    internal void Start(uint id, bool inbound)
    {
        Id = id;
        Failure = null;
        FailedSource = null;
        InputEndedSource = null;
        SendWindow = YamuxSession.InitialWindow;
        ReceiveWindow = YamuxSession.InitialWindow;
        IsInbound = inbound;
        IsSynPending = !inbound;
        IsUnacknowledged = !inbound;
        IsFinQueued = false;
        IsFinSent = false;
        IsRemoteClosed = false;
        IsRemoved = false;
        IsReleased = false;
        Reader.Start(id);
    }
}

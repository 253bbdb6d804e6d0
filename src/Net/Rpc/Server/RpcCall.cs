using System.Buffers;
using System.IO.Pipelines;
using System.Net;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// An incoming RPC that a method must reply to. Each stream reuses one instance for all its RPCs, so a method must not retain it after its
/// task completes.
/// </summary>
public sealed class RpcCall
{
    private readonly IRpcStream _stream;
    private readonly RpcMessageReader _reader;
    private readonly PipeWriter _output;
    private readonly SendShare _replies;
    private ReadOnlyMemory<byte> _encodedName;
    private SplitReply? _split;
    private long _heldBytes;
    private bool _hasSucceeded;
    private volatile bool _isReplyDue;

    internal RpcCall(
        IRpcStream stream,
        RpcMessageReader reader,
        PipeWriter output,
        IPEndPoint remote,
        SendShare replies,
        CancellationToken cancellation)
    {
        _replies = replies;
        _stream = stream;
        _reader = reader;
        _output = output;
        Remote = remote;
        Cancellation = cancellation;
    }

    /// <summary>The request body: one contiguous msgpack value. Valid until <see cref="ReleaseBody"/> or the end of the RPC.</summary>
    public ReadOnlyMemory<byte> Body { get; private set; }

    /// <summary>The sequence number assigned by the caller.</summary>
    public ulong Seq { get; private set; }

    public IPEndPoint Remote { get; }

    /// <summary>Cancelled only on server shutdown.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>
    /// Cancelled when the caller cancels the RPC or disconnects, and on server shutdown, which breaks all streams. Allocates once per
    /// stream, so it is meant for RPCs that block. An RPC that takes this token may be aborted, so a drain does not wait for it.
    /// </summary>
    public CancellationToken Abandoned
    {
        get
        {
            IsReplyDue = false;
            IsBlocking = true;
            return _stream.Broken is { CanBeCanceled: true } broken ? broken : Cancellation;
        }
    }

    /// <summary>
    /// Cancelled when the caller cancels the RPC, disconnects, or half-closes its stream. After a half-close, it still waits for the reply.
    /// Allocates once per stream.
    /// </summary>
    public CancellationToken CallerLeft => _stream.InputEnded;

    /// <summary>The size of the reply, which is not flushed yet; zero unless the RPC has succeeded.</summary>
    public long ReplyBytes => _hasSucceeded ? _output.UnflushedBytes + (_split?.Length ?? 0) : 0;

    /// <summary>Whether the method has taken <see cref="Abandoned"/>, as a blocking query does.</summary>
    public bool IsBlocking { get; private set; }

    internal bool HasReply { get; private set; }

    /// <summary>True from the first byte of a request until its reply is flushed, unless the RPC blocks. A drain waits for this.</summary>
    internal bool IsReplyDue
    {
        get => _isReplyDue;
        set => _isReplyDue = value;
    }

    /// <summary>True if the stream must be closed after this RPC.</summary>
    internal bool ClosesStream { get; private set; }

    /// <summary>
    /// True if the caller has disconnected. Check this before encoding a reply, and call <see cref="Abandon"/> instead, to avoid wasted
    /// work when a connection with many blocking queries closes.
    /// </summary>
    public bool IsAbandoned => _stream.IsBroken;

    /// <summary>Writes a success header. The method must write exactly one msgpack value to the returned writer.</summary>
    public IBufferWriter<byte> Succeed(WriteNotices notices = default)
    {
        BeginReply();
        _hasSucceeded = true;
        if (notices == default) RpcHeaders.WriteSuccess(_output, Seq, _encodedName.Span);
        else RpcHeaders.WriteSuccess(_output, Seq, _encodedName.Span, notices);
        return _output;
    }

    /// <summary>Replies with a value, which must be immutable: while memory is short, it is encoded later and more than once.</summary>
    public void Succeed<T>(RpcEncoder<T> encode, T value, WriteNotices notices = default)
    {
        ArgumentNullException.ThrowIfNull(encode);
        _split = ReplyDraft.Write(encode, value, Succeed(notices), _replies, out _heldBytes);
    }

    /// <summary>Replies with an error. The stream stays open for the next RPC.</summary>
    public void Fail(string error)
    {
        ArgumentNullException.ThrowIfNull(error);
        BeginReply();
        // The caller would interpret an empty error as success.
        RpcHeaders.WriteFailure(_output, Seq, _encodedName.Span, error.Length == 0 ? RpcErrors.EmptyText : error);
    }

    /// <summary>Ends the RPC without a reply, because it <see cref="IsAbandoned"/>.</summary>
    public void Abandon()
    {
        BeginReply();
        ClosesStream = true;
    }

    /// <summary>Replies to an invalid request with an error and closes the stream.</summary>
    public void Reject(string error)
    {
        ClosesStream = true;
        Fail(error);
    }

    /// <summary>Replies that the body cannot be decoded, and closes the stream.</summary>
    public void RejectBody() => Reject(RpcErrors.UndecodableBody(Body.Span));

    /// <summary>Releases <see cref="Body"/> early, for methods that block after decoding it.</summary>
    public void ReleaseBody()
    {
        Body = default;
        _reader.Release();
    }

    internal void Begin(ulong seq, ReadOnlyMemory<byte> encodedName, ReadOnlyMemory<byte> body)
    {
        IsReplyDue = true;
        Seq = seq;
        _encodedName = encodedName;
        Body = body;
        HasReply = IsBlocking = _hasSucceeded = false;
    }

    /// <summary>Returns the body that remains to be written after the header, if any.</summary>
    internal SplitReply? TakeSplitReply()
    {
        (SplitReply? split, _split) = (_split, null);
        return split;
    }

    /// <summary>Returns the bytes of the reply that count against the connection's share, which the caller must release.</summary>
    internal long TakeHeldBytes()
    {
        (long bytes, _heldBytes) = (_heldBytes, 0);
        return bytes;
    }

    private void BeginReply()
    {
        if (HasReply) throw new InvalidOperationException("A call is answered once.");
        HasReply = true;
    }
}

using System.IO.Pipelines;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The client side of a stream. It carries one RPC at a time and otherwise waits in its connection's free list. Its loop always has a read
/// pending, so an idle stream that the server closes is removed from the list.
/// </summary>
/// <remarks>
/// An RPC is owned by the party that removes it from <see cref="_call"/>: the read loop on a reply or error, the sender if the stream has
/// ended, or a cancellation. The underlying stream is reference counted, because a sender may still be writing when the loop ends.
/// </remarks>
internal sealed class RpcClientStream
{
    private static ulong s_seq;

    private readonly RpcPoolConnection _connection;
    private readonly IRpcStream _stream;
    private readonly PipeReader _input;
    private readonly PipeWriter _output;
    private readonly RpcMessageReader _reader;
    private ThreadPoolHop? _hop;
    private RpcPendingCall? _call;
    private ReceiveLease? _lease;
    private long _deniedBytes;
    private string? _error;
    private WriteNotices _notices;
    private int _users = 1;
    private bool _hasHeader;
    private bool _closing;
    private bool _ended;
    private bool _flushing;

    public RpcClientStream(RpcPoolConnection connection, IRpcStream stream)
    {
        _connection = connection;
        _stream = stream;
        _input = stream.Input;
        _output = stream.Output;
        _reader = new RpcMessageReader(_input, TryReserve);
    }

    public RpcPoolConnection Connection => _connection;

    private RpcPoolSettings Settings => _connection.Pool.Settings;

    private long ReplyBytesMax =>
        Volatile.Read(ref _call) is { MayUseFreeMemory: true } ? Settings.Replies.FreeBytes : Settings.Replies.BytesMax;

    /// <summary>Starts the read loop and returns at its first wait.</summary>
    public void Start() => _ = RunAsync();

    /// <summary>
    /// Sends an RPC. Only the caller that took the stream from the free list may call this. Returns false if the stream had already ended;
    /// nothing was sent then, and the RPC can use another stream.
    /// </summary>
    public bool TrySend(RpcPendingCall call, CancellationToken cancellation)
    {
        if (!TryEnter()) return false;
        try
        {
            call.BeginSending(this);
            Interlocked.Exchange(ref _call, call);
            if (!Volatile.Read(ref _ended)) Send(call, cancellation);
            else if (TryTakeBack(call)) return false;
            else call.Sent();
        }
        finally
        {
            Leave();
        }

        return true;
    }

    /// <summary>Removes the RPC from the stream. Returns true for at most one caller, which must then complete the RPC.</summary>
    public bool TryTakeBack(RpcPendingCall call) => Interlocked.CompareExchange(ref _call, null, call) == call;

    /// <summary>Returns the stream to the free list or closes it, once both the sender and the receiver are done with it.</summary>
    public void GiveBack(bool keep)
    {
        if (_connection.Return(this, keep)) return;
        Volatile.Write(ref _closing, true);
        if (!TryEnter()) return;
        _input.CancelPendingRead();
        Leave();
    }

    /// <summary>Aborts both directions immediately, which also ends any pending read or flush. Thread safe.</summary>
    public void Reset()
    {
        if (!TryEnter()) return;
        _stream.Reset();
        Leave();
    }

    /// <summary>Closes the sending direction after the request. Thread safe.</summary>
    public void HalfClose()
    {
        if (!TryEnter()) return;
        _stream.Close();
        Leave();
    }

    private void Send(RpcPendingCall call, CancellationToken cancellation)
    {
        ValueTask<FlushResult> flush;
        try
        {
            RpcHeaders.WriteRequest(_output, Interlocked.Increment(ref s_seq), call.Name);
            call.WriteRequest(_output);
            // Cancelling the flush would leave a partial request on the stream; a cancelled RPC resets the stream instead.
            flush = _output.FlushAsync(CancellationToken.None);
        }
        catch (Exception exception)
        {
            OnSendFailed(call, exception);
            return;
        }

        call.Watch(cancellation);
        if (!flush.IsCompletedSuccessfully)
        {
            _ = FinishFlushAsync(call, flush);
            return;
        }

        // The read loop reports any failure, so the result can be ignored.
        _ = flush.Result;
        call.Sent();
    }

    private async Task FinishFlushAsync(RpcPendingCall call, ValueTask<FlushResult> flush)
    {
        Volatile.Write(ref _flushing, true);
        Interlocked.Increment(ref _users);
        if (Volatile.Read(ref _ended)) Reset();
        try
        {
            await flush.ConfigureAwait(false);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            Reset();
        }

        Volatile.Write(ref _flushing, false);
        Leave();
        call.Sent();
    }

    /// <summary>Handles an exception from the request encoder. This is a bug, so the exception is passed to the caller.</summary>
    private void OnSendFailed(RpcPendingCall call, Exception exception)
    {
        bool taken = TryTakeBack(call);
        Reset();
        if (taken)
        {
            GiveBack(keep: false);
            call.Lease?.Release();
            call.FailWithException(exception);
        }
        else
        {
            RpcLog.ClientDefect(_connection.Pool.Logger, _connection.Server.Node, exception);
            call.Sent();
        }
    }

    private async Task RunAsync()
    {
        string? failure = null;
        RpcOutcome outcome = RpcOutcome.Broken;
        try
        {
            while (!Volatile.Read(ref _closing))
            {
                long maxBytes = _hasHeader ? ReplyBytesMax : RpcHeaders.BytesMax;
                RpcReadStatus status = _reader.Read(maxBytes, out ReadOnlyMemory<byte> message);
                if (status == RpcReadStatus.NeedMore)
                {
                    ReadResult read = await _input.ReadAsync().ConfigureAwait(false);
                    if (!read.IsCanceled && !read.IsCompleted) _connection.NoteRead();
                    _reader.Accept(read);
                    continue;
                }

                // The server has done nothing wrong, and no other would send less.
                if (status == RpcReadStatus.TooLarge && _hasHeader) outcome = RpcOutcome.Rejected;
                failure = DescribeUnusable(status);
                if (failure is not null) break;
                if (!_hasHeader)
                {
                    _hasHeader = RpcHeaders.TryReadResponse(message.Span, out _, out _error, out _notices);
                    _reader.Release();
                    if (_hasHeader) continue;
                    failure = RpcErrors.UndecodableReply;
                    break;
                }

                _hasHeader = false;
                bool large = message.Length > Settings.InlineResponseBytesMax;
                if (large) await (_hop ??= new ThreadPoolHop());
                if (!TryComplete(message.Span, large)) break;
            }
        }
        catch (OutOfMemoryException)
        {
            (outcome, failure) = (RpcOutcome.Rejected, ReplyBudget.OutOfMemoryError);
        }
        catch (Exception exception)
        {
            // Connection errors are expected. Anything else is a decoder bug, which must still reach the caller as an error.
            failure = exception.Message;
            if (!CloseReason.IsLoss(exception)) RpcLog.ClientDefect(_connection.Pool.Logger, _connection.Server.Node, exception);
        }

        End(outcome, failure);
    }

    /// <summary>Counts the array for a reply. An RPC that was sent again has memory reserved already.</summary>
    private bool TryReserve(long bytes)
    {
        if (bytes <= ReplyBudget.SmallMax || !_hasHeader) return true;
        // The last piece of a reply that fits may extend beyond the budget.
        bytes = Math.Min(bytes, Settings.Replies.BytesMax);
        // If the RPC is being cancelled, the stream ends too, and releases whichever lease it has.
        RpcPendingCall? call = Volatile.Read(ref _call);
        _lease ??= call?.Lease ?? new ReceiveLease(_connection.Replies);
        if (_lease.TryGrow(bytes, mayWait: call is null || call.MayResend)) return true;
        _deniedBytes = bytes;
        return false;
    }

    private string? DescribeUnusable(RpcReadStatus status) => status switch
    {
        RpcReadStatus.Message => null,
        RpcReadStatus.End or RpcReadStatus.Truncated => _stream.Failure ?? RpcErrors.EndOfFile,
        RpcReadStatus.TooLarge => _hasHeader ? ReplyBudget.DescribeExcess(ReplyBytesMax) : RpcErrors.ReplyTooLarge,
        RpcReadStatus.NoMemory => RpcErrors.ReplyTooLarge,
        _ => RpcErrors.UndecodableReply,
    };

    /// <summary>Completes the pending RPC with the reply. Returns false if the stream should not be read any further.</summary>
    private bool TryComplete(ReadOnlySpan<byte> body, bool large)
    {
        RpcPendingCall? call = Interlocked.Exchange(ref _call, null);
        // The RPC was cancelled, or the reply is unsolicited.
        if (call is null) return false;
        (call.Lease, _lease) = (_lease ?? call.Lease, null);
        (RpcOutcome outcome, string? error) = _error is null ? TakeReply(call, body) : (RpcOutcome.Rejected, _error);
        _reader.Release();
        if (error is not null && RpcErrors.IsEofLike(error)) _connection.Drop(error);
        bool keep = error is null;
        if (error is not null) error = RpcErrors.MakingCallPrefix + error;
        // The caller's continuation may run arbitrary code, but this loop must keep reading for the next RPC.
        if (large) call.FinishOnThreadPool(outcome, error, keep);
        else call.Finish(outcome, error, keep);
        return keep;
    }

    private (RpcOutcome Outcome, string? Error) TakeReply(RpcPendingCall call, ReadOnlySpan<byte> body, bool mayRetry = true)
    {
        try
        {
            if (call.TryTakeReply(body, _notices)) return (RpcOutcome.Success, null);
        }
        catch (OutOfMemoryException) when (mayRetry)
        {
            // The pieces in which the reply arrived are garbage, but the large object heap has not released them.
            BufferMemory.ReleaseFreeRegions();
            return TakeReply(call, body, mayRetry: false);
        }
        catch (OutOfMemoryException)
        {
            return (RpcOutcome.Rejected, ReplyBudget.OutOfMemoryError);
        }
        catch (Exception exception)
        {
            RpcLog.ClientDefect(_connection.Pool.Logger, _connection.Server.Node, exception);
        }

        return (RpcOutcome.Broken, RpcErrors.UndecodableReply);
    }

    private void End(RpcOutcome outcome, string? failure)
    {
        Volatile.Write(ref _ended, true);
        // A full fence that pairs with the sender, which publishes its RPC before checking the flag.
        RpcPendingCall? call = Interlocked.Exchange(ref _call, null);
        _connection.Forget(this);
        // The server would hold the rest of an abandoned reply, and delay the connection's other replies.
        bool abandonsReply = failure is not null && _reader.HasPending;
        _reader.Close();
        _lease?.Release();
        _input.Complete();
        // A server that replies early does not read the rest of the request, so a pending flush would hang.
        if (abandonsReply || Volatile.Read(ref _flushing)) _stream.Reset();
        else _stream.Close();
        Leave();
        if (call is null) return;
        if (_deniedBytes > 0)
        {
            call.Postpone(_deniedBytes);
            return;
        }

        string error = failure ?? RpcErrors.EndOfFile;
        if (RpcErrors.IsEofLike(error)) _connection.Drop(error);
        call.IsPlannedStop = _connection.IsCloseAnnounced;
        call.Finish(outcome, RpcErrors.MakingCallPrefix + error, keepStream: false);
    }

    private bool TryEnter()
    {
        int users = Volatile.Read(ref _users);
        while (users > 0)
        {
            int seen = Interlocked.CompareExchange(ref _users, users + 1, users);
            if (seen == users) return true;
            users = seen;
        }

        return false;
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _users) == 0) _stream.Release();
    }
}

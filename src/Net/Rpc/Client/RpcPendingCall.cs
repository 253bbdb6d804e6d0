using System.Buffers;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The untyped state of an RPC in flight. Two parties use it: the sender and the receiver of the result. The stream and this object can be
/// reused only after both are done, so the last party to finish returns the stream and completes the RPC.
/// </summary>
internal abstract class RpcPendingCall : IThreadPoolWorkItem
{
    private CancellationTokenRegistration _registration;
    private CancellationTokenRegistration _callerRegistration;
    private CancellationToken _cancellation;
    private RpcClientStream? _stream;
    private long _droppedBytes;
    private int _parties;
    private bool _keepsStream;
    private bool _canceled;
    private bool _isHalfClosed;

    /// <summary>The method's name and header bytes.</summary>
    public abstract RpcName Name { get; }

    /// <inheritdoc cref="RpcResponse{T}.IsPlannedStop"/>
    public bool IsPlannedStop { get; set; }

    /// <inheritdoc cref="RpcMethodCall{TRequest, TReply}.MayResend"/>
    public abstract bool MayResend { get; }

    /// <inheritdoc cref="RpcMethodCall{TRequest, TReply}.MayUseFreeMemory"/>
    public abstract bool MayUseFreeMemory { get; }

    /// <summary>The memory of a large reply. It is released after the caller's continuation, which usually consumes the result.</summary>
    public ReceiveLease? Lease { get; set; }

    protected RpcOutcome Outcome { get; private set; }

    protected string? Error { get; private set; }

    /// <inheritdoc cref="RpcMethodCall{TRequest, TReply}.GetCallerLeft"/>
    protected abstract CancellationToken CallerLeft { get; }

    /// <inheritdoc cref="RpcMethodCall{TRequest, TReply}.PrepareResend"/>
    public abstract void PrepareResend();

    public abstract void WriteRequest(IBufferWriter<byte> output);

    /// <summary>Decodes and stores the reply. Returns false if it is malformed.</summary>
    public abstract bool TryTakeReply(ReadOnlySpan<byte> body, WriteNotices notices);

    /// <summary>Assigns the RPC to a stream. Afterwards, <see cref="Sent"/> must be called and exactly one result must be set.</summary>
    public void BeginSending(RpcClientStream stream)
    {
        _stream = stream;
        _canceled = false;
        _isHalfClosed = false;
        _keepsStream = false;
        _parties = 2;
    }

    /// <summary>Registers for cancellation. Only the sender may call this, and only before <see cref="Sent"/>.</summary>
    public void Watch(CancellationToken cancellation)
    {
        _cancellation = cancellation;
        if (cancellation.CanBeCanceled)
            _registration = cancellation.UnsafeRegister(static call => ((RpcPendingCall)call!).Cancel(), this);
        if (CallerLeft is { CanBeCanceled: true } left)
            _callerRegistration = left.UnsafeRegister(static call => ((RpcPendingCall)call!).HalfClose(), this);
    }

    /// <summary>Signals that the sender is done with the RPC and its stream. May complete the RPC on this thread.</summary>
    public void Sent() => Leave();

    /// <summary>Completes an RPC that was never sent, on the calling thread.</summary>
    public void NeverSent(RpcOutcome outcome, string error)
    {
        Outcome = outcome;
        Error = error;
        Deliver();
    }

    /// <summary>Fails an RPC whose request could not be written, passing the exception to the caller.</summary>
    public abstract void FailWithException(Exception exception);

    /// <summary>
    /// Sets the result. Must be called once, by the code that removed the RPC from its stream, as its last use of the RPC. May complete the
    /// RPC on this thread.
    /// </summary>
    /// <param name="keepStream">Whether the stream can be reused.</param>
    public void Finish(RpcOutcome outcome, string? error, bool keepStream)
    {
        SetResult(outcome, error, keepStream);
        Leave();
    }

    /// <summary>Like <see cref="Finish"/>, but completes on the thread pool.</summary>
    public void FinishOnThreadPool(RpcOutcome outcome, string? error, bool keepStream)
    {
        SetResult(outcome, error, keepStream);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Like <see cref="Finish"/>, but sends the RPC again once there is memory for its reply.</summary>
    /// <param name="replyBytes">The memory that the reply was denied.</param>
    public void Postpone(long replyBytes)
    {
        _droppedBytes = replyBytes;
        Leave();
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (_canceled) _stream!.Reset();
        Leave();
    }

    /// <summary>Delivers the result to the caller. The object may be reused immediately afterwards.</summary>
    protected abstract void Complete();

    private void SetResult(RpcOutcome outcome, string? error, bool keepStream)
    {
        Outcome = outcome;
        Error = error;
        _keepsStream = keepStream;
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _parties) != 0) return;
        // Disposing waits for a running cancellation callback, so it cannot hit the next RPC that reuses this object.
        _registration.Dispose();
        _callerRegistration.Dispose();
        (_registration, _callerRegistration) = (default, default);
        _stream!.GiveBack(_keepsStream && !_isHalfClosed);
        RpcPoolConnection connection = _stream.Connection;
        (long droppedBytes, CancellationToken cancellation) = (_droppedBytes, _cancellation);
        (_stream, _droppedBytes, _cancellation) = (null, 0, default);
        if (droppedBytes == 0) Deliver();
        else _ = connection.Pool.ResendAsync(connection, this, droppedBytes, cancellation);
    }

    private void Deliver()
    {
        (ReceiveLease? lease, Lease) = (Lease, null);
        try
        {
            Complete();
        }
        finally
        {
            lease?.Release();
        }
    }

    private void HalfClose()
    {
        _isHalfClosed = true;
        _stream!.HalfClose();
    }

    /// <summary>
    /// The cancellation callback. It runs inside the caller's Cancel and <see cref="Leave"/> may wait for it, so it only removes the RPC
    /// from the stream and leaves the rest to the thread pool.
    /// </summary>
    private void Cancel()
    {
        if (!_stream!.TryTakeBack(this)) return;
        _canceled = true;
        FinishOnThreadPool(RpcOutcome.Canceled, RpcErrors.MakingCallPrefix + RpcErrors.Canceled, keepStream: false);
    }
}

using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// The receiving side of a socket of a <see cref="SocketPoller"/>. It knows when there is nothing to receive, so that a request costs one
/// call to the system. One reader at a time, which goes on on the poller's thread.
/// </summary>
public sealed class PolledSocket : IValueTaskSource, IDisposable
{
    private const int Empty = 0;
    private const int Readable = 1;
    private const int Awaited = 2;

    private readonly SocketPoller _poller;
    private readonly Socket _socket;
    private readonly Action? _onArrival;
    private ManualResetValueTaskSourceCore<bool> _arrival;
#pragma warning disable CA2213 // Without a time limit the source has nothing to dispose, and who waits may still hold it.
    private CancellationTokenSource? _gone;
#pragma warning restore CA2213
    private int _state;
    private volatile bool _hasEnded;

    internal PolledSocket(SocketPoller poller, Socket socket, ulong tag, Action? onArrival)
    {
        _onArrival = onArrival;
        _poller = poller;
        _socket = socket;
        Tag = tag;
    }

    /// <summary>Fires, on the thread pool, when the peer has closed or is lost, and has left nothing to receive.</summary>
    public CancellationToken Gone
    {
        get
        {
            if (_gone is null) Interlocked.CompareExchange(ref _gone, new CancellationTokenSource(), null);
            if (_hasEnded && IsExhausted()) _gone.Cancel();
            return _gone.Token;
        }
    }

    internal ulong Tag { get; }

    /// <summary>Completes when <see cref="TryReceive"/> is worth a try.</summary>
    public ValueTask WaitAsync()
    {
        _arrival.Reset();
        return Interlocked.CompareExchange(ref _state, Awaited, Empty) == Empty ? new ValueTask(this, _arrival.Version) : default;
    }

    /// <summary>Takes what has arrived; false when there is nothing.</summary>
    /// <param name="count">0 at the end.</param>
    /// <exception cref="SocketException">The connection is broken.</exception>
    public bool TryReceive(Span<byte> room, out int count)
    {
        // Before the call, so that nothing which arrives behind it is forgotten.
        Interlocked.Exchange(ref _state, Empty);
        count = _socket.Receive(room, SocketFlags.None, out SocketError error);
        // Neither the rest nor the end is announced again.
        if (count == room.Length || _hasEnded) Volatile.Write(ref _state, Readable);
        return error switch
        {
            SocketError.Success => true,
            SocketError.WouldBlock => false,
            _ => throw new SocketException((int)error),
        };
    }

    /// <summary>Drops what is registered with <see cref="Gone"/>: a connection outlives its requests.</summary>
    public void ForgetListeners() => _gone?.TryReset();

    /// <summary>Tells the reader, on the thread pool, that its socket was closed on this side: the poller never hears of that.</summary>
    public void OnClosed() =>
        ThreadPool.UnsafeQueueUserWorkItem(static polled => polled.OnArrival(hasEnded: true), this, preferLocal: false);

    /// <summary>Leaves the poller; the socket stays open.</summary>
    public void Dispose() => _poller.Remove(this, _socket);

    void IValueTaskSource.GetResult(short token) => _arrival.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _arrival.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _arrival.OnCompleted(continuation, state, token, flags);

    internal void OnArrival(bool hasEnded)
    {
        _onArrival?.Invoke();
        if (hasEnded) _hasEnded = true;
        if (Interlocked.Exchange(ref _state, Readable) == Awaited) _arrival.SetResult(true);
        else if (hasEnded && _gone is { } gone && IsExhausted())
            ThreadPool.UnsafeQueueUserWorkItem(static gone => gone.Cancel(), gone, preferLocal: false);
    }

    private bool IsExhausted()
    {
        try
        {
            return _socket.Available == 0;
        }
        catch (Exception gone) when (CloseReason.IsLoss(gone))
        {
            return true;
        }
    }
}

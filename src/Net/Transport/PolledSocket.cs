using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// The receiving side of a socket registered with a <see cref="SocketPoller"/>. It tracks whether the socket is drained, so that receiving
/// a request takes one system call. Supports one reader at a time, which resumes on the poller's thread.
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
#pragma warning disable CA2213 // A source without a timer has nothing to dispose, and a waiter may still hold its token.
    private CancellationTokenSource? _aborted;
#pragma warning restore CA2213
    private int _state;
    private volatile bool _hasEnded;
    private volatile bool _isHungUp;

    internal PolledSocket(SocketPoller poller, Socket socket, ulong tag, Action? onArrival)
    {
        _onArrival = onArrival;
        _poller = poller;
        _socket = socket;
        Tag = tag;
    }

    /// <summary>Cancelled, on the thread pool, once the peer has disconnected and no data is left to receive.</summary>
    public CancellationToken Aborted
    {
        get
        {
            if (_aborted is null) Interlocked.CompareExchange(ref _aborted, new CancellationTokenSource(), null);
            if (_hasEnded && IsExhausted()) _aborted.Cancel();
            return _aborted.Token;
        }
    }

    internal ulong Tag { get; }

    /// <summary>
    /// Whether the latest event reported EOF or an error; set before <c>onArrival</c> is called. Earlier events do not count, because a
    /// socket also reports a hang-up before it connects.
    /// </summary>
    internal bool IsHungUp => _isHungUp;

    /// <summary>Completes when <see cref="TryReceive"/> may find data.</summary>
    public ValueTask WaitAsync()
    {
        _arrival.Reset();
        return Interlocked.CompareExchange(ref _state, Awaited, Empty) == Empty ? new ValueTask(this, _arrival.Version) : default;
    }

    /// <summary>Receives the available data. Returns false if there is none.</summary>
    /// <param name="count">Bytes received; 0 at EOF.</param>
    /// <exception cref="SocketException">The connection is broken.</exception>
    public bool TryReceive(Span<byte> buffer, out int count)
    {
        // Reset the state before receiving, so that data arriving afterwards is not missed.
        Interlocked.Exchange(ref _state, Empty);
        count = _socket.Receive(buffer, SocketFlags.None, out SocketError error);
        // Edge-triggered epoll does not signal the remaining data or EOF again.
        if (count == buffer.Length || _hasEnded) Volatile.Write(ref _state, Readable);
        return error switch
        {
            SocketError.Success => true,
            SocketError.WouldBlock => false,
            _ => throw new SocketException((int)error),
        };
    }

    /// <summary>Clears the callbacks registered on <see cref="Aborted"/>, because a connection outlives its requests.</summary>
    public void ForgetListeners() => _aborted?.TryReset();

    /// <summary>Notifies the reader, on the thread pool, that the socket was closed locally, which the poller does not report.</summary>
    public void OnClosed() =>
        ThreadPool.UnsafeQueueUserWorkItem(static polled => polled.OnArrival(hasEnded: true), this, preferLocal: false);

    /// <summary>Unregisters from the poller. The socket stays open.</summary>
    public void Dispose() => _poller.Remove(this, _socket);

    void IValueTaskSource.GetResult(short token) => _arrival.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _arrival.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _arrival.OnCompleted(continuation, state, token, flags);

    internal void OnArrival(bool hasEnded)
    {
        _isHungUp = hasEnded;
        _onArrival?.Invoke();
        if (hasEnded) _hasEnded = true;
        if (Interlocked.Exchange(ref _state, Readable) == Awaited) _arrival.SetResult(true);
        else if (hasEnded && _aborted is { } aborted && IsExhausted())
            ThreadPool.UnsafeQueueUserWorkItem(static source => source.Cancel(), aborted, preferLocal: false);
    }

    private bool IsExhausted()
    {
        try
        {
            return _socket.Available == 0;
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            return true;
        }
    }
}

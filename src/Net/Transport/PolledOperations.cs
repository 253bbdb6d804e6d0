using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Asynchronous operations on a socket that wait on a <see cref="SocketPoller"/> and resume on its thread, so that they depend on neither
/// the runtime's socket threads nor the thread pool. Works on every platform, but is meant for few sockets. Supports one receive or accept,
/// and one send or connect, at a time.
/// </summary>
/// <remarks>
/// An operation tries its system call, and waits for the socket's next event if the call would block. Events are counted, so an event that
/// arrives between the call and the wait is not lost. Where events are edge-triggered, a socket that was drained on the poller's thread
/// is not read again before its next event, so a message costs one system call.
/// </remarks>
internal sealed class PolledOperations : IThreadPoolWorkItem, IDisposable
{
    /// <summary>The bytes that a socket transfers on the poller's thread before the poller's other sockets and timers get a turn.</summary>
    private const int TurnBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly Socket _socket;
    private readonly SocketPoller _poller;
    private readonly PolledSocket _registration;
    private Action? _reader;
    private Action? _writer;
    private int _events;

    /// <summary>The number of events before the last receive, if that receive left the socket empty on the poller's thread.</summary>
    private int? _drainedAt;
    private long _bytesInTurn;
    private volatile bool _isDisposed;

    /// <summary>Makes the socket non-blocking. The caller keeps ownership of it, and must dispose this object before closing it.</summary>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    public PolledOperations(Socket socket, SocketPoller poller)
    {
        _socket = socket;
        _poller = poller;
        _registration = poller.AddDuplex(socket, Resume);
    }

    public SocketPoller Poller => _poller;

    private bool IsOnPoller => SocketPoller.Current == _poller;

    /// <summary>
    /// Receives data, or returns 0 at EOF. A zero-byte receive waits until data or EOF is available, or a drained socket has an event.
    /// </summary>
    /// <exception cref="IOException">The connection is broken.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags, CancellationToken cancellation)
    {
        using CancellationTokenRegistration wake = WakeOn(cancellation);
        if (TryEndTurn()) await _poller.YieldAsync();
        while (true)
        {
            int events = BeginAttempt(cancellation);
            if (TryReceive(buffer.Span, flags, events, out int count)) return count;
            await new NextEvent(this, SelectMode.SelectRead, events);
        }
    }

    /// <exception cref="IOException">The connection is broken.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
    {
        using CancellationTokenRegistration wake = WakeOn(cancellation);
        if (TryEndTurn()) await _poller.YieldAsync();
        while (true)
        {
            int events = BeginAttempt(cancellation);
            int count = _socket.Send(buffer.Span, SocketFlags.None, out SocketError error);
            bool hasSent = RecordTransfer(count, error);
            if (hasSent) buffer = buffer[count..];
            if (buffer.IsEmpty) return;
            if (!hasSent) await new NextEvent(this, SelectMode.SelectWrite, events);
        }
    }

    /// <exception cref="SocketException">Connecting failed.</exception>
    public async ValueTask ConnectAsync(EndPoint endPoint, CancellationToken cancellation)
    {
        using CancellationTokenRegistration wake = WakeOn(cancellation);
        try
        {
            _socket.Connect(endPoint);
        }
        catch (SocketException ex) when (ex.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // This is how a non-blocking socket reports that it has started to connect.
        }

        while (true)
        {
            int events = BeginAttempt(cancellation);
            if (_socket.Poll(0, SelectMode.SelectWrite) || _socket.Poll(0, SelectMode.SelectError)) break;
            await new NextEvent(this, SelectMode.SelectWrite, events);
        }

        int error = (int)_socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
        if (error != 0) throw new SocketException(error);
        if (!_socket.Connected) throw new SocketException((int)SocketError.ConnectionReset);
    }

    /// <exception cref="SocketException">Accepting failed.</exception>
    public async ValueTask<Socket> AcceptAsync(CancellationToken cancellation)
    {
        using CancellationTokenRegistration wake = WakeOn(cancellation);
        while (true)
        {
            int events = BeginAttempt(cancellation);
            if (TryAccept() is { } accepted) return accepted;
            await new NextEvent(this, SelectMode.SelectRead, events);
        }
    }

    /// <summary>Unregisters the socket. Pending and later operations throw <see cref="ObjectDisposedException"/>. Thread safe.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _registration.Dispose();
        Wake();
    }

    void IThreadPoolWorkItem.Execute() => Resume();

    /// <summary>Returns the number of events so far.</summary>
    private int BeginAttempt(CancellationToken cancellation)
    {
        int events = Volatile.Read(ref _events);
        cancellation.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(_isDisposed, _socket);
        return events;
    }

    private bool TryReceive(Span<byte> buffer, SocketFlags flags, int events, out int count)
    {
        count = 0;
        // EOF can share its event with the data before it.
        if (_registration.IsHungUp) _drainedAt = null;
        if (events == _drainedAt) return false;
        if (buffer.IsEmpty) return _drainedAt is not null || HasInput();
        count = _socket.Receive(buffer, flags, out SocketError error);
        bool hasReceived = RecordTransfer(count, error);
        bool isDrained = !hasReceived || (flags == SocketFlags.None && count > 0 && count < buffer.Length);
        _drainedAt = isDrained && IsOnPoller && SocketPoller.SupportsStreams ? events : null;
        return hasReceived;
    }

    /// <summary>Returns whether data or EOF is available.</summary>
    private bool HasInput()
    {
        _socket.Receive(stackalloc byte[1], SocketFlags.Peek, out SocketError error);
        return RecordTransfer(0, error);
    }

    private Socket? TryAccept()
    {
        try
        {
            // Accept reports an empty backlog with an exception, which costs more than asking first.
            return _socket.Poll(0, SelectMode.SelectRead) ? _socket.Accept() : null;
        }
        catch (SocketException ex) when (ex.SocketErrorCode == SocketError.WouldBlock)
        {
            return null;
        }
    }

    /// <summary>Checks the outcome of a send or receive, and counts its bytes. Returns false if the call would have blocked.</summary>
    private bool RecordTransfer(int count, SocketError error)
    {
        if (error == SocketError.WouldBlock) return false;
        if (error != SocketError.Success)
        {
            var cause = new SocketException((int)error);
            throw new IOException(cause.Message, cause);
        }

        if (IsOnPoller) _bytesInTurn += count;
        return true;
    }

    private bool TryEndTurn()
    {
        if (!IsOnPoller || _bytesInTurn < TurnBytes) return false;
        _bytesInTurn = 0;
        return true;
    }

    private CancellationTokenRegistration WakeOn(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static operations => ((PolledOperations)operations!).Wake(), this);

    /// <summary>Makes the pending operations try again, on the poller's thread.</summary>
    private void Wake()
    {
        lock (_gate)
        {
            _events++;
            if (_reader is null && _writer is null) return;
        }

        _poller.Post(this);
    }

    private void Resume()
    {
        Action? reader, writer;
        lock (_gate)
        {
            _events++;
            (reader, writer, _reader, _writer) = (_reader, _writer, null, null);
        }

        reader?.Invoke();
        writer?.Invoke();
    }

    private void Park(Action continuation, SelectMode direction, int events)
    {
        bool hasMissedEvent;
        lock (_gate)
        {
            if (direction == SelectMode.SelectRead) _reader = continuation;
            else _writer = continuation;
            hasMissedEvent = _events != events;
        }

        if (hasMissedEvent) _poller.Post(this);
        else _poller.RequestEvent(_socket, direction);
    }

    /// <summary>Resumes on the poller's thread once the socket has had more than the given number of events.</summary>
    private readonly struct NextEvent(PolledOperations owner, SelectMode direction, int events) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public NextEvent GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => owner.Park(continuation, direction, events);

        public void UnsafeOnCompleted(Action continuation) => owner.Park(continuation, direction, events);
    }
}

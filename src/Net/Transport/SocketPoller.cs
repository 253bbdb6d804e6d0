using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// A thread that polls sockets and runs all ready readers as one <see cref="WorkBatch"/>. .NET's own event loop exposes neither the end of
/// such a batch nor, without a read, that a peer has closed. Thread safe.
/// </summary>
public sealed class SocketPoller : IDisposable
{
    /// <summary>Maximum sockets per batch. This bounds latency, because the first socket waits for the work of the last.</summary>
    private const int BatchMax = 128;

    [ThreadStatic]
    private static SocketPoller? _ofThread;

    private readonly Lock _gate = new();
    private readonly ISocketEvents _events = CurrentPlatform.Sockets.CreateEvents(BatchMax);
    private readonly PollerTimers _timers;

    /// <summary>Registered sockets, indexed by file descriptor.</summary>
    private volatile PolledSocket?[] _sockets = new PolledSocket?[64];
    private List<IThreadPoolWorkItem> _posted = [];
    private List<IThreadPoolWorkItem> _running = [];
    private uint _added;
    private bool _isDisposed;

    /// <param name="name">The thread name.</param>
    /// <exception cref="IOException">The process is out of file descriptors.</exception>
    public SocketPoller(string name)
    {
        _timers = new PollerTimers(InterruptWait);
        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>The poller that owns the calling thread, or null.</summary>
    public static SocketPoller? Current => _ofThread;

    /// <summary>
    /// Whether a <see cref="PolledSocket"/> can be read. If not, a poller serves only a few sockets, whose <c>onArrival</c> must consume
    /// the data, or which use <see cref="ITcpSocket.UsePoller"/>.
    /// </summary>
    public static bool SupportsStreams => CurrentPlatform.Sockets.IsEdgeTriggered;

    /// <summary>
    /// Registers a socket until the result is disposed. The caller keeps ownership of the socket, which is made non-blocking.
    /// </summary>
    /// <param name="onArrival">
    /// Called on the poller's thread whenever data arrives, for callers that receive from the socket directly.
    /// </param>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    public PolledSocket Add(Socket socket, Action? onArrival = null) => Register(socket, onArrival, isDuplex: false);

    /// <summary>Runs work in the next batch, or on the thread pool if the poller is disposed.</summary>
    /// <param name="work">Must neither block nor throw.</param>
    public void Post(IThreadPoolWorkItem work)
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
                return;
            }

            _posted.Add(work);
            if (_posted.Count > 1) return;
            DedicatedWork.Start();
            _events.Interrupt();
        }
    }

    /// <summary>Continues the caller on the poller's thread until its next asynchronous wait. The caller must not block there.</summary>
    public Awaitable EnterAsync() => new(this, isCompleted: _ofThread == this);

    /// <summary>Like <see cref="EnterAsync"/>, but always continues in a later batch.</summary>
    public Awaitable YieldAsync() => new(this, isCompleted: false);

    /// <summary>Creates a stopped one-shot timer that fires on the poller's thread, unlike the runtime's thread pool timers.</summary>
    /// <param name="callback">Must neither block nor throw.</param>
    /// <param name="time">A clock other than the system's supplies its own timer.</param>
    public ITimer CreateTimer(Action callback, TimeProvider time) => time == TimeProvider.System
        ? _timers.Create(callback) : time.CreateTimer(_ => callback(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Stops the thread. Sockets that are still registered receive no further events.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (!_isDisposed) _events.Interrupt();
            _isDisposed = true;
        }
    }

    /// <summary>Like <see cref="Add"/>, for a socket that waits in both directions. See <see cref="ISocketEvents.AddDuplex"/>.</summary>
    internal PolledSocket AddDuplex(Socket socket, Action onEvent) => Register(socket, onEvent, isDuplex: true);

    /// <summary>Requests an event for when a socket from <see cref="AddDuplex"/> is ready, after a call that would have blocked.</summary>
    internal void RequestEvent(Socket socket, SelectMode direction)
    {
        if (_events.Request(socket, direction)) InterruptWait();
    }

    internal void Remove(PolledSocket polled, Socket socket)
    {
        lock (_gate)
        {
            if (Find(polled.Tag) is null) return;
            _sockets[(uint)polled.Tag] = null;
            _events.Remove(socket);
        }
    }

    private PolledSocket Register(Socket socket, Action? onEvent, bool isDuplex)
    {
        ArgumentNullException.ThrowIfNull(socket);
        socket.Blocking = false;
        int descriptor = (int)socket.SafeHandle.DangerousGetHandle();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            // Include a counter in the tag, because a late event may arrive after the descriptor has been reused.
            var polled = new PolledSocket(this, socket, ((ulong)++_added << 32) | (uint)descriptor, onEvent);
            if (descriptor >= _sockets.Length) _sockets = [.. _sockets, .. new PolledSocket?[descriptor]];
            _sockets[descriptor] = polled;
            if (isDuplex) _events.AddDuplex(socket, polled.Tag);
            else _events.Add(socket, polled.Tag);
            return polled;
        }
    }

    private PolledSocket? Find(ulong tag) => _sockets[(uint)tag] is { } polled && polled.Tag == tag ? polled : null;

    private void InterruptWait()
    {
        if (_ofThread == this) return;
        lock (_gate)
        {
            if (!_isDisposed) _events.Interrupt();
        }
    }

    private void Run()
    {
        _ofThread = this;
        for (bool continues = true; continues;)
        {
            continues = RunBatch(_events.Wait(_timers.PlanWait()));
            if (_running.Count == 0) continue;
            _running.Clear();
            DedicatedWork.Finish();
        }

        _events.Dispose();
    }

    /// <returns>False if the poller has been disposed.</returns>
    private bool RunBatch(int count)
    {
        using WorkBatch batch = WorkBatch.Begin();
        bool isInterrupted = false, isDisposed = false;
        for (int i = 0; i < count; i++)
        {
            (ulong tag, bool hasEnded) = _events.EventAt(i);
            if (tag == 0) isInterrupted = true;
            else Find(tag)?.OnArrival(hasEnded);
        }

        if (isInterrupted)
        {
            lock (_gate) (_running, _posted, isDisposed) = (_posted, _running, _isDisposed);
            foreach (IThreadPoolWorkItem work in _running) work.Execute();
        }

        _timers.FireDue();
        return !isDisposed;
    }

    public readonly struct Awaitable(SocketPoller poller, bool isCompleted) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => isCompleted;

        public Awaitable GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => poller.Post(new WorkItem(continuation));

        public void UnsafeOnCompleted(Action continuation) => poller.Post(new WorkItem(continuation));
    }
}

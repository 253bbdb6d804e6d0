using System.Net.Sockets;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// A thread that waits for sockets and runs their readers, all that are ready as one <see cref="WorkBatch"/>. The runtime's own loop does
/// not tell where such a batch ends, nor that a peer has closed without reading from it. Thread safe.
/// </summary>
public sealed class SocketPoller : IDisposable
{
    /// <summary>Sockets of one batch: the first of them waits for the work of the last.</summary>
    private const int BatchMax = 128;

    [ThreadStatic]
    private static SocketPoller? _ofThread;

    private readonly Lock _gate = new();
    private readonly Epoll _epoll = new(BatchMax);
    private readonly PollerTimers _timers;

    /// <summary>By descriptor.</summary>
    private volatile PolledSocket?[] _sockets = new PolledSocket?[64];
    private List<IThreadPoolWorkItem> _posted = [];
    private List<IThreadPoolWorkItem> _running = [];
    private uint _added;
    private bool _isDisposed;

    /// <param name="name">Of the thread.</param>
    /// <exception cref="IOException">The process has no descriptors left.</exception>
    public SocketPoller(string name)
    {
        _timers = new PollerTimers(InterruptWait);
        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>The one whose thread this is, or null.</summary>
    public static SocketPoller? Current => _ofThread;

    /// <summary>Waits for a socket until the result is disposed. The socket stays its owner's, and is non-blocking from here on.</summary>
    /// <param name="onArrival">For an owner that receives by itself: runs on the poller's thread whenever data arrives.</param>
    /// <exception cref="IOException">The system watches no more sockets.</exception>
    public PolledSocket Add(Socket socket, Action? onArrival = null)
    {
        ArgumentNullException.ThrowIfNull(socket);
        socket.Blocking = false;
        int descriptor = (int)socket.SafeHandle.DangerousGetHandle();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            // An event may come late, when another socket has the descriptor.
            var polled = new PolledSocket(this, socket, ((ulong)++_added << 32) | (uint)descriptor, onArrival);
            if (descriptor >= _sockets.Length) _sockets = [.. _sockets, .. new PolledSocket?[descriptor]];
            _sockets[descriptor] = polled;
            _epoll.Add(socket.SafeHandle, polled.Tag);
            return polled;
        }
    }

    /// <summary>Runs work in the next batch; on the thread pool once this is disposed.</summary>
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
            if (_posted.Count == 1) _epoll.Interrupt();
        }
    }

    /// <summary>Creates a stopped one-shot timer that fires on the poller's thread, unlike the runtime's thread pool timers.</summary>
    /// <param name="callback">Must neither block nor throw.</param>
    public ITimer CreateTimer(Action callback) => _timers.Create(callback);

    /// <summary>Ends the thread. Sockets that are left are told nothing more.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (!_isDisposed) _epoll.Interrupt();
            _isDisposed = true;
        }
    }

    internal void Remove(PolledSocket polled, Socket socket)
    {
        lock (_gate)
        {
            if (Find(polled.Tag) is null) return;
            _sockets[(uint)polled.Tag] = null;
            _epoll.Remove(socket.SafeHandle);
        }
    }

    private PolledSocket? Find(ulong tag) => _sockets[(uint)tag] is { } polled && polled.Tag == tag ? polled : null;

    private void InterruptWait()
    {
        if (_ofThread == this) return;
        lock (_gate)
        {
            if (!_isDisposed) _epoll.Interrupt();
        }
    }

    private void Run()
    {
        _ofThread = this;
        for (bool goesOn = true; goesOn;)
        {
            int count = _epoll.Wait(_timers.PlanWait());
            using WorkBatch batch = WorkBatch.Begin();
            for (int i = 0; i < count; i++)
            {
                (ulong tag, bool hasEnded) = _epoll.EventAt(i);
                if (tag == 0) goesOn = RunPosted();
                else Find(tag)?.OnArrival(hasEnded);
            }

            _timers.FireDue();
        }

        _epoll.Dispose();
    }

    /// <returns>False when no more can come.</returns>
    private bool RunPosted()
    {
        bool goesOn;
        lock (_gate) (_running, _posted, goesOn) = (_posted, _running, !_isDisposed);
        foreach (IThreadPoolWorkItem work in _running) work.Execute();
        _running.Clear();
        return goesOn;
    }
}

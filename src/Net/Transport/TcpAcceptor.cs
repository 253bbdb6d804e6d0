using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>Serves accepted connections.</summary>
public interface ITcpServer
{
    /// <summary>
    /// The poller that accepts connections and calls <see cref="ServeAsync"/>, which must then return quickly. If null, the runtime's
    /// socket threads accept, and the thread pool calls the method.
    /// </summary>
    SocketPoller? AcceptPoller => null;

    /// <summary>Takes ownership of the socket and completes when the connection has ended. Does not throw.</summary>
    Task ServeAsync(ITcpSocket socket);

    /// <summary>Aborts all current and future connections.</summary>
    void AbortAll(CloseReason reason);
}

/// <summary>
/// Listens on one address, enforces the per-source connection limit, and passes admitted connections to a server. The accept loop survives
/// per-connection errors and file descriptor exhaustion.
/// </summary>
public sealed class TcpAcceptor : IAsyncDisposable
{
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(1);

    private readonly ITcpServer _server;
    private readonly ConnectionLimiter _limiter;
    private readonly ILogger _logger;
    private readonly ITcpListener _listener;
    private readonly TimeProvider _time;
    private readonly OpenFiles _files;
    private readonly LogThrottle _failures;
    private readonly ConnectionUse _use;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Open connections plus one for the accept loop. Zero means that the acceptor is fully drained.</summary>
    private int _running = 1;
    private int _connections;

    private TcpAcceptor(
        ITcpListener listener, ITcpServer server, ConnectionLimiter limiter, ILogger logger, ConnectionUse use, TimeProvider time,
        OpenFiles files)
    {
        _listener = listener;
        _server = server;
        _limiter = limiter;
        _logger = logger;
        _use = use;
        _time = time;
        _failures = LogThrottle.OncePerSeries(time);
        _files = files;
    }

    /// <summary>The listen address, with the OS-assigned port if port 0 was requested.</summary>
    public IPEndPoint LocalEndPoint => _listener.LocalEndPoint;

    /// <summary>Number of connections being served.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>Binds the address and starts accepting.</summary>
    /// <param name="endPoint">An IP endpoint, or a Unix socket, whose clients all count as one source.</param>
    /// <param name="use">The kind of traffic, which sets the priority when file descriptors are scarce.</param>
    /// <param name="network">Null for the operating system's network.</param>
    /// <param name="files">Null for the file descriptors of this process.</param>
    /// <exception cref="IOException">Listening failed. The message includes the address and the cause.</exception>
    public static TcpAcceptor Listen(
        EndPoint endPoint, ITcpServer server, ConnectionLimiter limiter, ILogger logger, ConnectionUse use = ConnectionUse.Cluster,
        INetwork? network = null, OpenFiles? files = null)
    {
        ArgumentNullException.ThrowIfNull(endPoint);
        network ??= SystemNetwork.Instance;
        ITcpListener listener = Bind(network, endPoint);
        try
        {
            listener.UsePoller(server.AcceptPoller);
        }
        catch
        {
            listener.Dispose();
            throw;
        }

        var acceptor = new TcpAcceptor(listener, server, limiter, logger, use, network.Time, files ?? OpenFiles.OfProcess);
        if (endPoint is IPEndPoint) TransportLog.Listening(logger, acceptor.LocalEndPoint);
        _ = Task.Run(acceptor.AcceptAsync);
        return acceptor;
    }

    /// <summary>Stops accepting. Existing connections stay open.</summary>
    public void Stop()
    {
        if (_stop.IsCancellationRequested) return;
        _stop.Cancel();
        _listener.Dispose();
    }

    /// <summary>Stops accepting and waits for all connections to end. If the timeout expires, aborts the rest and returns false.</summary>
    public async Task<bool> DrainAsync(TimeSpan limit)
    {
        Stop();
        try
        {
            await _idle.Task.WaitAsync(limit, _time);
            return true;
        }
        catch (TimeoutException)
        {
            _server.AbortAll(CloseReason.Shutdown);
            await _idle.Task;
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await DrainAsync(TimeSpan.Zero);
        _stop.Dispose();
    }

    private static ITcpListener Bind(INetwork network, EndPoint endPoint)
    {
        try
        {
            return network.Listen(endPoint);
        }
        catch (SocketException exception)
        {
            string cause = SocketErrorText.Describe(exception.SocketErrorCode);
            throw new IOException($"listen {(endPoint is IPEndPoint ? "tcp" : "unix")} {endPoint}: bind: {cause}", exception);
        }
    }

    private async Task AcceptAsync()
    {
        var backoff = new Backoff(BackoffMin, BackoffMax);
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await _files.WaitForCapacityAsync(_use, _logger, _stop.Token);
                Admit(await _listener.AcceptAsync(_stop.Token));
                backoff.Reset();
            }
            catch (Exception) when (_stop.IsCancellationRequested)
            {
                break;
            }
            catch (SocketException ex) when (ex.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The peer disconnected while in the backlog, which does not affect other connections.
            }
            catch (Exception exception)
            {
                // The OS is out of some resource, so back off instead of spinning.
                if (_failures.ShouldLog()) TransportLog.AcceptFailed(_logger, LocalEndPoint, exception.Message);
                await Task.Delay(backoff.Next(), _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Ended();
    }

    private void Admit(ITcpSocket socket)
    {
        IPEndPoint remote = socket.RemoteEndPoint;
        if (!_limiter.TryEnter(remote.Address))
        {
            TransportLog.OverLimit(_logger, remote);
            socket.Dispose();
            return;
        }

        Interlocked.Increment(ref _running);
        Interlocked.Increment(ref _connections);
        var work = new Work(this, socket, remote.Address);
        if (_server.AcceptPoller is not null) work.Execute();
        else ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    private void Ended()
    {
        if (Interlocked.Decrement(ref _running) == 0) _idle.SetResult();
    }

    /// <summary>Serves a connection, and releases its share of the limits afterwards.</summary>
    private sealed class Work(TcpAcceptor acceptor, ITcpSocket socket, IPAddress source) : IThreadPoolWorkItem
    {
        public void Execute() => _ = RunAsync();

        private async Task RunAsync()
        {
            try
            {
                if (socket.Native is { } native) SocketTuning.Apply(native);
                await acceptor._server.ServeAsync(socket);
            }
            catch (Exception exception) when (CloseReason.IsLoss(exception))
            {
                socket.Dispose();
            }
            finally
            {
                acceptor._limiter.Leave(source);
                Interlocked.Decrement(ref acceptor._connections);
                acceptor.Ended();
            }
        }
    }
}

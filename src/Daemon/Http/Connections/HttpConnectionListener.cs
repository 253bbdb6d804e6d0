using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Accepts connections on one address for Kestrel. Kestrel's own listener retries immediately when file descriptors run out, which spins
/// the thread that serves connections, so that no request gets a response.
/// </summary>
internal sealed class HttpConnectionListener : IConnectionListener
{
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(1);

    private readonly Socket _listener;
    private readonly bool _isEncrypted;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LogThrottle _failures = LogThrottle.OncePerSeries(TimeProvider.System);
    private readonly CancellationTokenSource _stop = new();
    private readonly SocketConnectionContextFactory _connections = new(
        new SocketConnectionFactoryOptions
        {
            // Handlers never block, so the request can run inline on the thread that polls the socket.
            UnsafePreferInlineScheduling = true,
            // There may be thousands of blocking queries, so an idle connection must not hold a buffer.
            WaitForDataBeforeAllocatingBuffer = true,
            MaxReadBufferSize = MemoryBudget.Process.ReadAheadBytes,
        },
        NullLogger.Instance);

    /// <param name="isEncrypted">Whether this is an HTTPS listener.</param>
    public HttpConnectionListener(Socket listener, bool isEncrypted, ILogger logger, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        _isEncrypted = isEncrypted;
        _listener = listener;
        _logger = logger;
        EndPoint = listener.LocalEndPoint!;
        // Otherwise the connections of a host that lost power would count against its limit forever.
        if (EndPoint is IPEndPoint) SocketTuning.EnableKeepAlive(listener);
    }

    /// <summary>The bound endpoint, with the actual port if port 0 was requested.</summary>
    public EndPoint EndPoint { get; }

    /// <summary>Returns the next connection, or null if the listener is closed.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        var backoff = new Backoff(BackoffMin, BackoffMax);
        while (!_stop.IsCancellationRequested)
        {
            await OpenFiles.OfProcess.WaitForCapacityAsync(ConnectionUse.Client, _logger, _stop.Token);
            try
            {
                ValueTask<Socket> arrival = _listener.AcceptAsync(_stop.Token);
                // Yield: with a backlog of connections this loop would never wait, and would starve the thread's other connections.
                if (arrival.IsCompleted) await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                if (Open(await arrival) is { } connection) return connection;
            }
            catch (Exception) when (_stop.IsCancellationRequested)
            {
                return null;
            }
            catch (SocketException ex) when (ex.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client disconnected while in the backlog; accept the next connection.
            }
            catch (Exception exception)
            {
                // A system resource is exhausted. Back off, because retrying immediately would only spin.
                if (_failures.ShouldLog()) HttpLog.AcceptFailed(_logger, EndPoint, exception.Message);
                await Task.Delay(backoff.Next(), _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _stop.Cancel();
        _listener.Dispose();
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        _connections.Dispose();
        _stop.Dispose();
    }

    /// <summary>Wraps an accepted socket. Returns null if the client has already disconnected.</summary>
    private ConnectionContext? Open(Socket socket)
    {
        try
        {
            if (EndPoint is IPEndPoint) socket.NoDelay = true;
            return _isEncrypted ? new HttpsConnection(socket, _time)
                : new DirectConnection(socket, _connections) { LocalEndPoint = EndPoint };
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}

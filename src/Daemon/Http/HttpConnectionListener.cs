using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Accepts the connections of one address for the web server. The listener that comes with it tries again at once when no file
/// descriptor is left, which burns the thread that serves connections, so that none of them gets an answer.
/// </summary>
internal sealed class HttpConnectionListener : IConnectionListener
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly Socket _listener;
    private readonly bool _isEncrypted;
    private readonly ILogger _logger;
    private readonly Spell _failures = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly SocketConnectionContextFactory _connections = new(
        new SocketConnectionFactoryOptions
        {
            // Handlers never block, so the thread that finds a socket ready may as well run the request.
            UnsafePreferInlineScheduling = true,
            // Thousands of waiting queries: a connection without data holds no buffer.
            WaitForDataBeforeAllocatingBuffer = true,
        },
        NullLogger.Instance);

    /// <param name="isEncrypted">The connections are those of HTTPS.</param>
    public HttpConnectionListener(Socket listener, bool isEncrypted, ILogger logger)
    {
        _isEncrypted = isEncrypted;
        _listener = listener;
        _logger = logger;
        EndPoint = listener.LocalEndPoint!;
    }

    /// <summary>Where it listens, with the port that port 0 became.</summary>
    public EndPoint EndPoint { get; }

    /// <summary>The next connection; null when the listener is closed.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        for (TimeSpan pause = PauseMin; !_stop.IsCancellationRequested;)
        {
            await OpenFiles.OfProcess.WaitForRoomAsync(ConnectionUse.Client, _logger, _stop.Token);
            try
            {
                ValueTask<Socket> arrival = _listener.AcceptAsync(_stop.Token);
                // While more are waiting the loop goes on without end, and this thread has others to serve.
                if (arrival.IsCompleted) await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                if (Open(await arrival) is { } connection) return connection;
            }
            catch (Exception) when (_stop.IsCancellationRequested)
            {
                return null;
            }
            catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client gave up while it waited; the next one is not concerned.
            }
            catch (Exception exception)
            {
                // The system has run out of something: accepting again at once would only burn a core.
                if (_failures.Begins()) HttpLog.AcceptFailed(_logger, EndPoint, exception.Message);
                await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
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

    /// <summary>Null when the client has gone already.</summary>
    private ConnectionContext? Open(Socket socket)
    {
        try
        {
            if (EndPoint is IPEndPoint) socket.NoDelay = true;
            return _isEncrypted ? new HttpsConnection(socket) : new DirectConnection(socket, _connections) { LocalEndPoint = EndPoint };
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}

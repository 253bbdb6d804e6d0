using System.Net;
using System.Threading.Channels;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The HTTP fast path: serves a connection until it sends a request that needs Kestrel. Kestrel does not see the connection before then, so
/// it holds no state for thousands of blocking queries. Without <see cref="SocketPoller.SupportsStreams"/>, Kestrel serves every
/// request. Thread safe.
/// </summary>
/// <param name="headMax">The maximum size of a request head that Kestrel accepts.</param>
internal sealed class DirectServer(
    HttpApplication application, HttpConnectionLimiter limiter, HttpsHandshakes handshakes, int headMax, ILogger logger)
    : IConnectionListenerFactory
{
    /// <summary>Fewer pollers find more requests per poll, and leave the other cores to Raft and the thread pool.</summary>
    private static readonly int PollerCount = Math.Min((Environment.ProcessorCount + 1) / 2, SocketRuntime.MaxPollingThreads);

    private readonly HashSet<DirectSession> _sessions = [];
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TlsConnectionLimiter _tlsLimiter = new(application, logger, TimeProvider.System);
    private SocketPoller[] _pollers = [];
    private uint _nextPoller;
    private bool _isStopping;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        IConnectionListener sockets = await new HttpListenerFactory(logger, application.Options.Time)
            .BindAsync(endpoint, cancellationToken);
        if (_pollers.Length == 0 && SocketPoller.SupportsStreams)
            _pollers = [.. Enumerable.Range(0, PollerCount).Select(static _ => new SocketPoller("http"))];
        return new DirectListener(sockets, this, logger);
    }

    /// <summary>Serves fast-path requests, then hands the connection over to Kestrel or closes it.</summary>
    public async Task ServeAsync(ClientConnection connection, ChannelWriter<ConnectionContext> webServer)
    {
        DirectSession? session = null;
        try
        {
            if (await AdmitAsync(connection))
            {
                bool isHttp2 = connection is HttpsConnection { IsHttp2: true };
                if (!isHttp2) connection.StartDeadline(application.Options.Http, application.Options.Time);
                bool needsKestrel = _pollers.Length == 0 || isHttp2 || connection is HttpsConnection { IsTemporary: true };
                if (!needsKestrel && (session = TryAdd(connection)) is not null && !await session.RespondToAllAsync())
                    (needsKestrel, connection.Unread) = (true, session.Unread.ToArray());
                else if (session is not null) await session.StreamAsync();
                if (needsKestrel && webServer.TryWrite(connection)) return;
            }
        }
        catch (Exception ex)
        {
            if (!CloseReason.IsLoss(ex)) HttpLog.ConnectionFailed(logger, ex, connection.RemoteEndPoint);
        }
        finally
        {
            if (session is not null) Remove(session);
        }

        await connection.DisposeAsync();
    }

    /// <summary>
    /// Waits for in-flight requests until <paramref name="cancellation"/> fires, then aborts them. The pollers keep running, because they
    /// also read the HTTPS connections that Kestrel is still serving.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        foreach (DirectSession session in Close()) session.Stop();
        await _drained.Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (DirectSession session in Close()) session.Abort();
    }

    /// <summary>Aborts all sessions and stops the pollers.</summary>
    public void Abort()
    {
        foreach (DirectSession session in Close()) session.Abort();
        foreach (SocketPoller poller in _pollers) poller.Dispose();
    }

    /// <summary>Applies the connection limits and performs the TLS handshake. Returns false if the connection must be closed.</summary>
    private async ValueTask<bool> AdmitAsync(ClientConnection connection)
    {
        bool isAdmitted = connection.TryEnter(limiter);
        if (connection is HttpsConnection https && !await handshakes.RunAsync(https, _tlsLimiter, PickPoller(), isAdmitted)) return false;
        if (!isAdmitted) await HttpConnectionLimiter.RejectAsync(connection);
        return isAdmitted;
    }

    private SocketPoller? PickPoller() => _pollers.Length == 0 ? null : _pollers[Interlocked.Increment(ref _nextPoller) % _pollers.Length];

    /// <summary>Stops accepting sessions and returns the remaining ones.</summary>
    private DirectSession[] Close()
    {
        handshakes.Stop();
        lock (_sessions)
        {
            _isStopping = true;
            if (_sessions.Count == 0) _drained.TrySetResult();
            return [.. _sessions];
        }
    }

    /// <summary>Returns null if the server is stopping.</summary>
    private DirectSession? TryAdd(ClientConnection connection)
    {
        lock (_sessions)
        {
            if (_isStopping) return null;
            var session = new DirectSession(connection, connection.Poller ?? PickPoller()!, application, headMax);
            _sessions.Add(session);
            if (connection is HttpsConnection https) https.Session = session;
            return session;
        }
    }

    private void Remove(DirectSession session)
    {
        session.Release();
        if (session.Connection is HttpsConnection https) https.Session = null;
        lock (_sessions)
        {
            _sessions.Remove(session);
            if (_isStopping && _sessions.Count == 0) _drained.TrySetResult();
        }
    }
}

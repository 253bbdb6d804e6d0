using System.Net;
using System.Threading.Channels;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// Serves connections for as long as their requests are plain. The web server knows nothing of them until then, and so keeps nothing
/// for the thousands that wait. Thread safe.
/// </summary>
/// <param name="headMax">The longest head that the web server would take.</param>
internal sealed class DirectServer(HttpApplication application, HttpConnectionLimiter limiter, int headMax, ILogger logger)
    : IConnectionListenerFactory
{
    /// <summary>The fewer, the more requests each finds when it looks; the other cores have Raft and the thread pool to run.</summary>
    private static readonly int PollerCount = (Environment.ProcessorCount + 1) / 2;

    private readonly HashSet<DirectSession> _sessions = [];
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SocketPoller[] _pollers = [];
    private int _nextPoller;
    private bool _isStopping;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        IConnectionListener sockets = await new HttpListenerFactory(logger).BindAsync(endpoint, cancellationToken);
        if (endpoint is HttpsEndPoint) return sockets;
        if (_pollers.Length == 0) _pollers = [.. Enumerable.Range(0, PollerCount).Select(static _ => new SocketPoller("http"))];
        return new DirectListener(sockets, this);
    }

    /// <summary>Answers what is plain, then hands the connection over or ends it.</summary>
    public async Task ServeAsync(DirectConnection connection, ChannelWriter<ConnectionContext> webServer)
    {
        DirectSession? session = null;
        try
        {
            if (!connection.TryEnter(limiter))
            {
                await HttpConnectionLimiter.RefuseAsync(connection);
            }
            else if ((session = TryAdd(connection)) is not null && !await session.AnswerAllAsync())
            {
                connection.Unread = session.Unread.ToArray();
                if (webServer.TryWrite(connection)) return;
            }
        }
        catch (Exception fault)
        {
            if (!CloseReason.IsLoss(fault)) HttpLog.ConnectionFailed(logger, fault, connection.RemoteEndPoint);
        }
        finally
        {
            if (session is not null) Remove(session);
        }

        await connection.DisposeAsync();
    }

    /// <summary>Waits for running requests until <paramref name="cancellation"/>, then drops them.</summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        foreach (DirectSession session in Close()) session.Stop();
        await _drained.Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Abort();
    }

    public void Abort()
    {
        foreach (DirectSession session in Close()) session.Abort();
        foreach (SocketPoller poller in _pollers) poller.Dispose();
    }

    /// <summary>Takes no more sessions, and gives those that are left.</summary>
    private DirectSession[] Close()
    {
        lock (_sessions)
        {
            _isStopping = true;
            if (_sessions.Count == 0) _drained.TrySetResult();
            return [.. _sessions];
        }
    }

    /// <summary>Null when the server stops.</summary>
    private DirectSession? TryAdd(DirectConnection connection)
    {
        lock (_sessions)
        {
            if (_isStopping) return null;
            _nextPoller = (_nextPoller + 1) % _pollers.Length;
            var session = new DirectSession(connection, _pollers[_nextPoller], application, headMax);
            _sessions.Add(session);
            return session;
        }
    }

    private void Remove(DirectSession session)
    {
        session.Release();
        lock (_sessions)
        {
            _sessions.Remove(session);
            if (_isStopping && _sessions.Count == 0) _drained.TrySetResult();
        }
    }
}

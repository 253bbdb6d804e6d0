using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Closes an HTTP/1 connection that takes too long to send a request head. It covers the waits that Kestrel's own timeouts do not see: for
/// the first request, on the fast path, and in <see cref="Http1Reader"/>. Without an idle timeout, a connection whose heads arrive whole
/// has no timer after its first request. Used by one reader at a time.
/// </summary>
internal sealed class RequestDeadline(Socket socket, HttpConfig config, TimeProvider time) : IDisposable
{
    private ITimer? _timer;
    private Wait _wait;

    private enum Wait
    {
        None,
        Idle,
        Head,
    }

    /// <summary>Starts the header timeout, unless it is running.</summary>
    public void AwaitHead()
    {
        if (_wait != Wait.Head) Start(Wait.Head, config.ReadHeaderTimeout);
    }

    /// <summary>Starts the idle timeout, if there is one, unless a timeout is running.</summary>
    public void AwaitNextRequest()
    {
        if (_wait == Wait.None && config.IdleTimeout is { } timeout) Start(Wait.Idle, timeout);
    }

    /// <summary>Stops the timeout, because a whole request head has arrived.</summary>
    public void Clear()
    {
        if (_wait == Wait.None) return;
        _wait = Wait.None;
        if (config.IdleTimeout is null) Dispose();
        else _timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        _timer?.Dispose();
        _timer = null;
    }

    private void Start(Wait wait, TimeSpan timeout)
    {
        _wait = wait;
        if (_timer is not null) _timer.Change(timeout, Timeout.InfiniteTimeSpan);
        else _timer = time.CreateTimer(static state => Close((Socket)state!), socket, timeout, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The connection's reader then sees the end of the input, and releases the connection.</summary>
    private static void Close(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }
}

using System.Collections.Concurrent;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>Serves DNS over TCP. Thread safe.</summary>
internal sealed class StreamListener(PendingQueries late, TimerWheel timers, ILogger logger) : ITcpServer
{
    private readonly ConcurrentDictionary<StreamConnection, bool> _open = new();
    private volatile CloseReason? _over;

    public async Task ServeAsync(ITcpSocket socket)
    {
        var connection = new StreamConnection(socket, late, timers);
        _open.TryAdd(connection, true);
        if (_over is { } over) connection.Abort(over);
        try
        {
            await connection.RunAsync();
        }
        catch (Exception ex) when (!CloseReason.IsLoss(ex))
        {
            DnsLog.Broken(logger, ex, connection.Remote);
        }
        finally
        {
            _open.TryRemove(connection, out _);
            await connection.DisposeAsync();
        }
    }

    public void AbortAll(CloseReason reason)
    {
        _over = reason;
        foreach (StreamConnection connection in _open.Keys) connection.Abort(reason);
    }
}

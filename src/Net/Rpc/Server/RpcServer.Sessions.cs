using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using Consul.Fast.Net.Transport;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>Multiplexed connections. Each stream that the peer opens is served like a separate connection.</summary>
public sealed partial class RpcServer
{
    private readonly ConcurrentDictionary<YamuxSession, byte> _sessions = new();

    /// <summary>Number of open multiplexed connections.</summary>
    public int Sessions => _sessions.Count;

    /// <summary>Serves RPCs directly on a connection until it ends. The caller owns the connection and must close it afterwards.</summary>
    public Task ServeConnectionAsync(TcpConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return ServeAsync(new TcpRpcStream(connection), connection.RemoteEndPoint);
    }

    /// <summary>
    /// Serves a multiplexed connection until it ends. The caller owns the connection and must close it afterwards. RPCs still in flight
    /// keep running, and their replies are discarded.
    /// </summary>
    public Task ServeSessionAsync(TcpConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return ServeSessionAsync(connection.Stream, connection.Input, connection.RemoteEndPoint);
    }

    /// <summary>Serves a session until it ends.</summary>
    internal async Task ServeSessionAsync(Stream stream, PipeReader input, IPEndPoint remote)
    {
        var acceptor = new Acceptor(this, remote);
        var session = new YamuxSession(stream, input, YamuxRole.Server, Settings.Yamux, _timers, _blocks, acceptor, Logger, remote);
        _sessions.TryAdd(session, 0);
        // A drain that began before this line may not have seen the session.
        if (_phase != DrainPhase.Serving) session.AnnounceClose();
        try
        {
            await session.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            _sessions.TryRemove(session, out _);
        }
    }

    private sealed class Acceptor(RpcServer server, IPEndPoint remote) : IYamuxAcceptor
    {
        private readonly SendShare _replies = server.Settings.Replies.CreateConnectionShare();

        public void OnStream(YamuxStream stream) => _ = server.ServeAsync(new YamuxRpcStream(stream), remote, _replies);
    }
}

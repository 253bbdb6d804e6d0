using System.Collections.Concurrent;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Transport;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Rpc;

/// <summary>An RPC server listening on a real port. Disposal checks that no block leaked.</summary>
internal sealed class LoopbackServer : IAsyncDisposable
{
    private readonly TestPort _port;
    private readonly Handlers _handlers;

    public LoopbackServer(TlsSource? tls = null, params RpcMethod[] more)
    {
        UnderTest = new ServerUnderTest(null, more);
        _handlers = new Handlers(UnderTest.Server);
        _port = new TestPort(tls, handlers: _handlers);
        Address = new RpcServerAddress("dc1", "one", _port.EndPoint, 2);
    }

    public ServerUnderTest UnderTest { get; }

    public RpcServerAddress Address { get; }

    public int Accepted => _handlers.Connections.Count;

    /// <summary>The number of connections that are still open.</summary>
    public int Open => _handlers.Connections.Count(static connection => connection.CloseReason is null);

    /// <summary>Aborts all connections.</summary>
    public void Kill()
    {
        foreach (TcpConnection connection in _handlers.Connections) connection.Abort(CloseReason.Shutdown);
    }

    public async ValueTask DisposeAsync()
    {
        await UnderTest.DisposeAsync();
        Kill();
        await _port.DisposeAsync();
        await Until.True(() => UnderTest.Blocks.Outstanding == 0, "all blocks go back");
        await Until.True(() => UnderTest.Server is { Sessions: 0, Channels: 0 }, "all sessions and streams close");
    }

    private sealed class Handlers(RpcServer server) : IProtocolHandlers
    {
        public ConcurrentBag<TcpConnection> Connections { get; } = [];

        public Task OnRpcAsync(TcpConnection connection)
        {
            Connections.Add(connection);
            return server.ServeConnectionAsync(connection);
        }

        public Task OnMultiplexedAsync(TcpConnection connection)
        {
            Connections.Add(connection);
            return server.ServeSessionAsync(connection);
        }

        public Task OnInsecureRpcAsync(TcpConnection connection) => OnRpcAsync(connection);

        public Task OnRaftAsync(TcpConnection connection) => Task.CompletedTask;

        public Task OnSnapshotAsync(TcpConnection connection) => Task.CompletedTask;
    }
}

using System.Net;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Port;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Serves RPC endpoints on a loopback port, like a server's RPC port.</summary>
internal sealed class TestPort : IProtocolHandlers, IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly SnapshotExchange _snapshots;
    private readonly RpcServer _server;
    private readonly TcpAcceptor _acceptor;

    private TestPort(RpcRegistry methods, ISnapshots snapshots)
    {
        _snapshots = new SnapshotExchange(snapshots, _timers.Time);
        _server = new RpcServer(methods, new RpcServerSettings(), _timers, NullLogger.Instance, NoMetrics.Instance);
        var byMode = new ProtocolSwitch(this, tls: null, _timers, NullLogger.Instance);
        _acceptor = TcpAcceptor.Listen(new IPEndPoint(IPAddress.Loopback, 0), byMode, new ConnectionLimiter(0), NullLogger.Instance);
    }

    public IPEndPoint Address => _acceptor.LocalEndPoint;

    /// <summary>The number of RPCs in flight.</summary>
    public int InFlight => _server.InFlight;

    /// <summary>Opens a port that serves all of the server's RPC endpoints.</summary>
    public static TestPort Open(TestServer server) =>
        new(server.Local.OnWire(server.PortServices, TimeProvider.System), server.PortServices.Snapshots);

    public static TestPort Open(MethodTable methods) => new(methods.AsRegistry(), snapshots: null!);

    public Task OnRpcAsync(TcpConnection connection) => _server.ServeConnectionAsync(connection);

    public Task OnRaftAsync(TcpConnection connection) => Task.CompletedTask;

    public Task OnMultiplexedAsync(TcpConnection connection) => _server.ServeSessionAsync(connection);

    public Task OnSnapshotAsync(TcpConnection connection) => _snapshots.ServeAsync(connection, CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _acceptor.DisposeAsync();
        _timers.Dispose();
    }
}

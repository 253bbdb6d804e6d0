using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Grpc;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Port;

/// <summary>
/// The server's RPC port, which carries RPCs from agents and other servers, Raft traffic and snapshots. Connections may be plain,
/// multiplexed or wrapped in TLS. Started once, disposed once.
/// </summary>
internal sealed class RpcPort : IProtocolHandlers, IAsyncDisposable
{
    private readonly AgentConfig _config;
    private readonly RpcServer _server;
    private readonly RpcServer _insecure;
    private readonly SnapshotExchange _snapshots;
    private readonly RaftTransport _raft;
    private readonly GrpcServer _grpc;
    private readonly ProtocolSwitch _switch;
    private readonly ConnectionLimiter _limiter;
    private readonly IMetrics _metrics;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TcpConnection, bool> _subscribers = new();
    private TcpAcceptor? _acceptor;

    /// <param name="methods">The RPC handlers.</param>
    /// <param name="insecure">The RPC handlers for agents without a valid certificate.</param>
    /// <param name="raft">Handles Raft connections, and knows the addresses of the other servers.</param>
    /// <param name="grpc">Handles gRPC connections from streaming subscribers.</param>
    public RpcPort(
        AgentConfig config,
        RpcRegistry methods,
        RpcRegistry insecure,
        ISnapshots snapshots,
        ServerRaft raft,
        GrpcServer grpc,
        ReplyBudget replies,
        TlsSource tls,
        TimerWheel timers,
        IMetrics metrics,
        ILoggerFactory loggers)
    {
        _raft = raft.Transport;
        _grpc = grpc;
        _config = config;
        _metrics = metrics;
        _logger = loggers.CreateLogger("agent.server.rpc");
        (Methods, InsecureMethods) = (methods, insecure);
        var settings = new RpcServerSettings { Replies = replies };
        _server = new RpcServer(Track(methods), settings, timers, _logger, metrics);
        _insecure = new RpcServer(Track(insecure), settings, timers, _logger, metrics);
        _snapshots = new SnapshotExchange(snapshots, timers.Time);
        _limiter = new ConnectionLimiter(config.Limits.RpcMaxConnectionsPerClient)
        {
            Rejections = metrics.Series(MetricKind.Counter, LoadMetrics.RpcConnectionsRejected),
        };
        _switch = new ProtocolSwitch(this, tls, timers, _logger)
        {
            HandshakeTimeout = config.Limits.RpcHandshakeTimeout,
            IsServerAddress = raft.Peers.IsMemberAddress,
        };

        RpcRegistry Track(RpcRegistry registry) => config.Audit is null ? registry : AuditOrigin.Track(registry);
    }

    public RpcRegistry Methods { get; }

    public RpcRegistry InsecureMethods { get; }

    /// <summary>Starts accepting connections. Returns the bound port, which the OS picks if the configured port is 0.</summary>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    public int Start(INetwork network)
    {
        try
        {
            _acceptor = TcpAcceptor.Listen(
                _config.Addresses.GetServerListener(_config.Addresses.RpcBind), _switch, _limiter, _logger, network: network);
            return _acceptor.LocalEndPoint.Port;
        }
        catch (IOException exception)
        {
            throw new IOException("Failed to start Consul server: Failed to start RPC layer: " + exception.Message, exception);
        }
    }

    /// <inheritdoc cref="RpcServer.ListBlockingCalls"/>
    public IReadOnlyList<(IPAddress Caller, string Method)> ListBlockingCalls() => _server.ListBlockingCalls();

    /// <summary>Applies the reloadable settings. Existing connections stay open.</summary>
    public void Reload(AgentConfig config)
    {
        _limiter.Limit = config.Limits.RpcMaxConnectionsPerClient;
        _switch.HandshakeTimeout = config.Limits.RpcHandshakeTimeout;
    }

    /// <summary>Closes the streaming connections, so that their clients subscribe again elsewhere.</summary>
    public void CloseSubscriptions()
    {
        foreach (TcpConnection connection in _subscribers.Keys) connection.Abort(CloseReason.LocalClose);
    }

    /// <summary>Stops accepting connections, and drains the RPCs within the limit. Raft keeps its connections.</summary>
    public async Task DrainAsync(TimeSpan limit)
    {
        _acceptor?.Stop();
        await _server.DrainAsync(limit);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _server.DisposeAsync();
        await _insecure.DisposeAsync();
        if (_acceptor is not null) await _acceptor.DisposeAsync();
        _stopping.Dispose();
    }

    Task IProtocolHandlers.OnRpcAsync(TcpConnection connection)
    {
        _metrics.IncrCounter(RpcMetricNames.AcceptConnection);
        return _server.ServeConnectionAsync(connection);
    }

    Task IProtocolHandlers.OnMultiplexedAsync(TcpConnection connection)
    {
        _metrics.IncrCounter(RpcMetricNames.AcceptConnection);
        return _server.ServeSessionAsync(connection);
    }

    Task IProtocolHandlers.OnInsecureRpcAsync(TcpConnection connection)
    {
        _metrics.IncrCounter(RpcMetricNames.AcceptConnection);
        return _insecure.ServeConnectionAsync(connection);
    }

    async Task IProtocolHandlers.OnGrpcAsync(TcpConnection connection)
    {
        _subscribers[connection] = true;
        try
        {
            await _grpc.ServeAsync(connection);
        }
        finally
        {
            _subscribers.TryRemove(connection, out _);
        }
    }

    async Task IProtocolHandlers.OnSnapshotAsync(TcpConnection connection)
    {
        if (_config.Audit is not null) AuditOrigin.Current = new AuditOrigin("rpc", connection.RemoteEndPoint);
        await _snapshots.ServeAsync(connection, _stopping.Token);
    }

    Task IProtocolHandlers.OnRaftAsync(TcpConnection connection)
    {
        _metrics.IncrCounter(RpcMetricNames.RaftHandoff);
        return _raft.ServeAsync(connection, _stopping.Token);
    }
}

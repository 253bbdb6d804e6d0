using System.Net;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>A loopback RPC server whose Status.Leader and KVS.Apply replies are scripted by the test.</summary>
internal sealed class ScriptedServer : IProtocolHandlers, IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly RpcServer _server;
    private readonly TcpAcceptor _acceptor;
    private int _calls;

    /// <param name="handler">Maps the 1-based RPC number to the leader's address or an error.</param>
    public ScriptedServer(string node, Func<int, RpcResult<string>> handler)
    {
        RpcRegistry registry = new MethodTable()
            .Serve(StatusMethods.Leader, _ => new(handler(Interlocked.Increment(ref _calls))))
            .Serve(KvsMethods.Apply, _ => new(Verdict(handler(Interlocked.Increment(ref _calls)))))
            .Serve(InternalMethods.EventFire, _ => new(Verdict(handler(Interlocked.Increment(ref _calls)))))
            .Serve(HealthMethods.NodeChecks, _ => new(RpcResult<IReadOnlyList<HealthCheck>>.Ok([], Meta)))
            .AsRegistry();
        _server = new RpcServer(registry, new RpcServerSettings(), _timers, NullLogger.Instance, NoMetrics.Instance);
        var byMode = new ProtocolSwitch(this, tls: null, _timers, NullLogger.Instance);
        _acceptor = TcpAcceptor.Listen(new IPEndPoint(IPAddress.Loopback, 0), byMode, new ConnectionLimiter(0), NullLogger.Instance);
        Address = new RpcServerAddress("dc1", node, _acceptor.LocalEndPoint, 2);
    }

    public RpcServerAddress Address { get; }

    /// <summary>The metadata of the replies to Health.NodeChecks.</summary>
    public QueryMeta Meta { get; init; } = new(1, TimeSpan.Zero, knownLeader: true);

    public int Calls => Volatile.Read(ref _calls);

    public Task OnRpcAsync(TcpConnection connection) => _server.ServeConnectionAsync(connection);

    public Task OnRaftAsync(TcpConnection connection) => Task.CompletedTask;

    public Task OnMultiplexedAsync(TcpConnection connection) => _server.ServeSessionAsync(connection);

    public Task OnSnapshotAsync(TcpConnection connection) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _acceptor.DisposeAsync();
        _timers.Dispose();
    }

    private static RpcResult<bool> Verdict(RpcResult<string> result) =>
        result.Error is { } error ? RpcResult<bool>.Fail(error) : RpcResult<bool>.Ok(true).With(result.Meta.Notices);
}

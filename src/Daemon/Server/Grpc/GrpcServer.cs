using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Serves the gRPC connections of a server's RPC port.</summary>
internal sealed class GrpcServer : IDisposable
{
    /// <summary>The limit of concurrent streams per connection. An agent opens one stream per watched service.</summary>
    private const int StreamsMax = 64 * 1024;

    private readonly bool _isEnabled;
    private readonly DatacenterSubscriptions _others;
    private readonly SubscribeMethod _subscribe;

    /// <param name="others">The routes to other datacenters.</param>
    /// <param name="awaitState">Waits until the state can be served, or returns an error explaining why it cannot.</param>
    /// <param name="tokens">Resolves the subscribers' ACL tokens.</param>
    /// <param name="requests">Null if requests are never limited.</param>
    public GrpcServer(
        AgentConfig config, StateStore store, Func<CancellationToken, ValueTask<string?>> awaitState, IDatacenterRoutes others,
        TcpDialer dialer, ITokenResolver tokens, TimerWheel timers, IMetrics metrics, ILogger logger, RequestLimiter? requests = null)
    {
        _isEnabled = config.Server.EnableStreaming;
        _others = new DatacenterSubscriptions(others, dialer);
        var guard = new TokenGuard(store, tokens, config.Acl.TokenTtl);
        _subscribe = new SubscribeMethod(store, config.Node.Datacenter, awaitState, _others, tokens, guard, requests, logger);
        Host = new GrpcHost(config, timers, metrics, logger);
        Internal = Host.CreateRouter();
        if (_isEnabled) Internal.Add(SubscribeMethod.Path, _subscribe.CallAsync);
    }

    /// <summary>Also serves the public gRPC ports.</summary>
    public GrpcHost Host { get; }

    /// <summary>The methods of the RPC port.</summary>
    public GrpcRouter Internal { get; }

    /// <summary>The number of services that have subscribers.</summary>
    public int Services => _subscribe.Services;

    /// <inheritdoc cref="SubscribeMethod.Subscribers"/>
    public int Subscribers => _subscribe.Subscribers;

    /// <summary>
    /// Returns whether new connections are closed. Agents of Consul 1.10 to 1.14 stay on a server that rejects their subscriptions, and
    /// move to another one only if the connection fails.
    /// </summary>
    public Func<bool> ClosesConnections { get; init; } = static () => false;

    /// <summary>Serves a connection of the RPC port until it closes.</summary>
    public Task ServeAsync(TcpConnection connection) => ClosesConnections()
        ? Task.CompletedTask : Host.ServeAsync(connection, Internal, StreamsMax, rejectsSubscribers: !_isEnabled, isBulk: true);

    public void Dispose() => _others.Dispose();
}

using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Grpc;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Datacenters;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>The gRPC subscription endpoint of a server's RPC port on loopback, with an independent HTTP/2 client.</summary>
internal sealed class SubscriptionPort : IProtocolHandlers, IAsyncDisposable
{
    public const string Path = "/subscribe.StateChangeSubscription/Subscribe";

    private readonly TimerWheel _timers;
    private readonly TcpAcceptor _acceptor;

    private SubscriptionPort(GrpcServer server, TimerWheel timers)
    {
        _timers = timers;
        Server = server;
        var byMode = new ProtocolSwitch(this, tls: null, _timers, NullLogger.Instance);
        _acceptor = TcpAcceptor.Listen(new IPEndPoint(IPAddress.Loopback, 0), byMode, new ConnectionLimiter(0), NullLogger.Instance);
        Client = new HttpClient(new SocketsHttpHandler { ConnectCallback = async (_, cancellation) => await ConnectAsync(8, cancellation) });
    }

    public GrpcServer Server { get; }

    /// <summary>Multiplexes all streams over one connection.</summary>
    public HttpClient Client { get; }

    /// <summary>The routes to other datacenters.</summary>
    public FakeRoutes Others { get; private init; } = new();

    public IPEndPoint Address => _acceptor.LocalEndPoint;

    public static Task<SubscriptionPort> OpenAsync(StateStore store, params string[] hcl) => OpenAsync(store, static _ => default, hcl);

    /// <param name="awaitState">Waits until the state store may be served, as a real server does.</param>
    public static Task<SubscriptionPort> OpenAsync(
        StateStore store, Func<CancellationToken, ValueTask<string?>> awaitState, params string[] hcl)
    {
        var others = new FakeRoutes();
        var timers = new TimerWheel();
        AgentConfig config = ConfigSetup.Server(hcl).Config;
        ITokenResolver tokens = config.Acl.Enabled
            ? new LocalTokenResolver(config, store, static () => "", TimeProvider.System, NullLogger.Instance) : OpenAccess.Instance;
        var server = new GrpcServer(
            config, store, awaitState, others, new TcpDialer(), tokens, timers, NoMetrics.Instance, NullLogger.Instance);
        return Task.FromResult(new SubscriptionPort(server, timers) { Others = others });
    }

    public async Task<NetworkStream> ConnectAsync(byte mode, CancellationToken cancellation = default)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(_acceptor.LocalEndPoint, cancellation);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync(new[] { mode }, cancellation);
        return stream;
    }

    public Subscriber Subscribe(SubscribeRequest request) =>
        Call(Path, GrpcFrame.Encode(new ProtobufWriter(), request, SubscribeRequest.Write));

    public Subscriber Subscribe(string service, ulong index = 0) =>
        Subscribe(new SubscribeRequest(SubscriptionTopic.ServiceHealth, service, Index: index, Datacenter: "dc1"));

    public Subscriber Call(string path, byte[] body)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, "http://server.dc1" + path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
        };
        return new Subscriber(Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead));
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _acceptor.DisposeAsync();
        Server.Dispose();
        _timers.Dispose();
    }

    Task IProtocolHandlers.OnGrpcAsync(TcpConnection connection) => Server.ServeAsync(connection);

    Task IProtocolHandlers.OnRpcAsync(TcpConnection connection) => Task.CompletedTask;

    Task IProtocolHandlers.OnRaftAsync(TcpConnection connection) => Task.CompletedTask;

    Task IProtocolHandlers.OnMultiplexedAsync(TcpConnection connection) => Task.CompletedTask;

    Task IProtocolHandlers.OnSnapshotAsync(TcpConnection connection) => Task.CompletedTask;
}

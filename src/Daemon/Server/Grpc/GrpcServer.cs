using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Serves the gRPC connections of a server's RPC port and of its public gRPC ports, each with their own methods.</summary>
internal sealed class GrpcServer : IDisposable
{
    private readonly bool _isEnabled;
    private readonly bool _isAudited;
    private readonly TimeSpan _prefaceTimeout;
    private readonly TimerWheel _timers;
    private readonly ILogger _logger;
    private readonly DatacenterSubscriptions _others;
    private readonly SubscribeMethod _subscribe;
    private readonly OpenCount _connections;

    /// <param name="others">The routes to other datacenters.</param>
    /// <param name="awaitState">Waits until the state can be served, or returns an error explaining why it cannot.</param>
    /// <param name="tokens">Resolves the subscribers' ACL tokens.</param>
    /// <param name="requests">Null if requests are never limited.</param>
    public GrpcServer(
        AgentConfig config, StateStore store, Func<CancellationToken, ValueTask<string?>> awaitState, IDatacenterRoutes others,
        TcpDialer dialer, ITokenResolver tokens, TimerWheel timers, IMetrics metrics, ILogger logger, RequestLimiter? requests = null)
    {
        _isEnabled = config.Server.EnableStreaming;
        _isAudited = config.Audit is not null;
        _prefaceTimeout = config.Limits.RpcHandshakeTimeout;
        _timers = timers;
        _logger = logger;
        _others = new DatacenterSubscriptions(others, dialer);
        var guard = new TokenGuard(store, tokens, config.Acl.TokenTtl);
        _subscribe = new SubscribeMethod(store, config.Node.Datacenter, awaitState, _others, tokens, guard, requests, logger);
        _connections = new OpenCount(metrics, "grpc.server.connections", "grpc.server.connection.count");
        var streams = new OpenCount(metrics, "grpc.server.streams", "grpc.server.stream.count");
        Internal = new GrpcRouter(streams, metrics, logger);
        Public = new GrpcRouter(streams, metrics, logger);
        if (_isEnabled) Internal.Add(SubscribeMethod.Path, _subscribe.CallAsync);
    }

    /// <summary>The methods of the RPC port.</summary>
    public GrpcRouter Internal { get; }

    /// <summary>The methods of <c>ports.grpc</c> and <c>ports.grpc_tls</c>.</summary>
    public GrpcRouter Public { get; }

    /// <summary>The number of services that have subscribers.</summary>
    public int Services => _subscribe.Services;

    /// <summary>Serves a connection of the RPC port until it closes.</summary>
    public Task ServeAsync(TcpConnection connection) => ServeAsync(connection, Internal, rejectsSubscribers: !_isEnabled);

    /// <summary>Serves a connection of a public port until it closes.</summary>
    public Task ServePublicAsync(TcpConnection connection) => ServeAsync(connection, Public, rejectsSubscribers: false);

    public void Dispose() => _others.Dispose();

    private async Task ServeAsync(TcpConnection connection, GrpcRouter methods, bool rejectsSubscribers)
    {
        Greeting greeting = await TakePrefaceAsync(connection.Input, rejectsSubscribers);
        if (greeting == Greeting.Invalid) SubscriptionLog.NoHttp2(_logger, connection.RemoteEndPoint);
        else if (greeting == Greeting.Subscriber) SubscriptionLog.Disabled(_logger, connection.RemoteEndPoint);
        if (greeting != Greeting.Accepted) return;
        _connections.Opened();
        IHttp2Service service = _isAudited ? AuditOrigin.Track(methods, connection.RemoteEndPoint) : methods;
        using var served = new Http2Connection(connection.Stream, connection.Input, service, _timers);
        string? fault = await served.RunAsync();
        _connections.Closed();
        if (fault is not null) SubscriptionLog.BadPeer(_logger, connection.RemoteEndPoint, fault);
    }

    /// <summary>Consumes the HTTP/2 connection preface, which must arrive in time.</summary>
    private async Task<Greeting> TakePrefaceAsync(PipeReader input, bool rejectsSubscribers)
    {
        using var deadline = new CancellationTokenSource();
        if (_prefaceTimeout > TimeSpan.Zero) deadline.CancelAfter(_prefaceTimeout);
        try
        {
            while (true)
            {
                ReadResult read = await input.ReadAsync(deadline.Token);
                Greeting greeting = Classify(read.Buffer, rejectsSubscribers);
                if (greeting == Greeting.Accepted) input.AdvanceTo(read.Buffer.GetPosition(Http2Connection.Preface.Length));
                else input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (greeting != Greeting.Incomplete) return greeting;
                if (read.IsCompleted) return Greeting.Invalid;
            }
        }
        catch (OperationCanceledException)
        {
            return Greeting.Invalid;
        }
    }

    /// <summary>
    /// Without streaming, two kinds of agents need opposite treatment. Consul.Fast agents connect only to subscribe, and fall back to
    /// blocking queries only if the connection closes before any data. Newer Consul agents need the other methods, and send no request
    /// until the server has sent its settings. The first setting tells them apart: only .NET's client disables server push.
    /// </summary>
    private static Greeting Classify(ReadOnlySequence<byte> bytes, bool rejectsSubscribers)
    {
        const int FrameHeaderBytes = 9, SettingIdBytes = 2, EnablePush = 2;
        if (!IsBeginning(bytes)) return Greeting.Invalid;
        if (bytes.Length < Http2Connection.Preface.Length) return Greeting.Incomplete;
        if (!rejectsSubscribers) return Greeting.Accepted;
        ReadOnlySequence<byte> frame = bytes.Slice(Http2Connection.Preface.Length);
        return frame.Slice(0, Math.Min(frame.Length, FrameHeaderBytes + SettingIdBytes)).ToArray() switch
        {
            [0, 0, 0, ..] => Greeting.Accepted,
            { Length: < FrameHeaderBytes + SettingIdBytes } => Greeting.Incomplete,
            [.., 0, EnablePush] => Greeting.Subscriber,
            _ => Greeting.Accepted,
        };
    }

    private static bool IsBeginning(ReadOnlySequence<byte> bytes)
    {
        int length = (int)Math.Min(bytes.Length, Http2Connection.Preface.Length);
        return bytes.Slice(0, length).ToArray().AsSpan().SequenceEqual(Http2Connection.Preface[..length]);
    }

    private enum Greeting
    {
        Incomplete,
        Invalid,
        Subscriber,
        Accepted,
    }
}

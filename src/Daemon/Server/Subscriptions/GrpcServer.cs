using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>Serves HTTP/2 connections on the server's RPC port. The gRPC methods are defined in <see cref="GrpcCalls"/>.</summary>
internal sealed class GrpcServer : IDisposable
{
    private readonly bool _isEnabled;
    private readonly TimeSpan _prefaceTimeout;
    private readonly TimerWheel _timers;
    private readonly ILogger _logger;
    private readonly DatacenterSubscriptions _others;
    private readonly GrpcCalls _calls;

    /// <param name="others">The routes to other datacenters.</param>
    /// <param name="awaitState">Waits until the state can be served, or returns an error explaining why it cannot.</param>
    /// <param name="tokens">Resolves the subscribers' ACL tokens.</param>
    public GrpcServer(
        AgentConfig config, StateStore store, Func<CancellationToken, ValueTask<string?>> awaitState, IDatacenterRoutes others,
        TcpDialer dialer, ITokenResolver tokens, TimerWheel timers, IMetrics metrics, ILogger logger)
    {
        _isEnabled = config.Server.EnableStreaming;
        _prefaceTimeout = config.Limits.RpcHandshakeTimeout;
        _timers = timers;
        _logger = logger;
        _others = new DatacenterSubscriptions(others, dialer);
        var guard = new TokenGuard(store, tokens, config.Acl.TokenTtl);
        _calls = new GrpcCalls(store, config.Node.Datacenter, awaitState, _others, tokens, guard, metrics, logger);
    }

    /// <summary>The number of services that have subscribers.</summary>
    public int Services => _calls.Services;

    /// <summary>Serves a connection until it closes.</summary>
    public async Task ServeAsync(TcpConnection connection)
    {
        if (!_isEnabled)
        {
            SubscriptionLog.Disabled(_logger, connection.RemoteEndPoint);
            return;
        }

        if (!await TakePrefaceAsync(connection.Input))
        {
            SubscriptionLog.NoHttp2(_logger, connection.RemoteEndPoint);
            return;
        }

        _calls.Connections.Opened();
        using var served = new Http2Connection(connection.Stream, connection.Input, _calls, _timers);
        string? fault = await served.RunAsync();
        _calls.Connections.Closed();
        if (fault is not null) SubscriptionLog.BadPeer(_logger, connection.RemoteEndPoint, fault);
    }

    public void Dispose() => _others.Dispose();

    /// <summary>Consumes the HTTP/2 connection preface. Returns false if it is invalid or does not arrive in time.</summary>
    private async Task<bool> TakePrefaceAsync(PipeReader input)
    {
        using var deadline = new CancellationTokenSource();
        if (_prefaceTimeout > TimeSpan.Zero) deadline.CancelAfter(_prefaceTimeout);
        try
        {
            while (true)
            {
                ReadResult read = await input.ReadAsync(deadline.Token);
                bool isWrong = !IsBeginning(read.Buffer);
                bool isWhole = !isWrong && read.Buffer.Length >= Http2Connection.Preface.Length;
                if (isWhole) input.AdvanceTo(read.Buffer.GetPosition(Http2Connection.Preface.Length));
                else input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (isWhole) return true;
                if (isWrong || read.IsCompleted) return false;
            }
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private static bool IsBeginning(ReadOnlySequence<byte> bytes)
    {
        int length = (int)Math.Min(bytes.Length, Http2Connection.Preface.Length);
        return bytes.Slice(0, length).ToArray().AsSpan().SequenceEqual(Http2Connection.Preface[..length]);
    }
}

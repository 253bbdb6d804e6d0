using System.Collections.Concurrent;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache.Views.Subscriptions;

/// <summary>
/// The connection that multiplexes all of this agent's subscriptions. It connects to the preferred server for stale reads, and reconnects
/// when that server changes. Thread safe.
/// </summary>
internal sealed class ServerStreams : IDisposable
{
    /// <summary>How long a server that does not support streaming is skipped.</summary>
    internal static readonly TimeSpan RejectionTime = TimeSpan.FromMinutes(2);

    /// <summary>
    /// A crashing server closes connections just like a server without streaming, but it does not accept a second connection within this
    /// window.
    /// </summary>
    private static readonly TimeSpan SuspectedRejectionTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, long> _rejections = new(StringComparer.Ordinal);

    /// <summary>Servers that have closed one connection without sending any data.</summary>
    private readonly ConcurrentDictionary<string, long> _doubts = new(StringComparer.Ordinal);
    private readonly ServerList _servers;
    private readonly TcpDialer _dialer;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IMetrics _metrics;
    private volatile Route _current;
    private int _open;
    private bool _isDisposed;

    public ServerStreams(ServerList servers, TcpDialer dialer, TimeProvider time, IMetrics metrics, ILogger logger)
    {
        _servers = servers;
        _dialer = dialer;
        _time = time;
        _metrics = metrics;
        _logger = logger;
        _current = new Route(this);
        servers.Changed += OnServersChanged;
    }

    /// <summary>The route for new subscriptions.</summary>
    public Route Current => _current;

    /// <summary>Whether servers are known and none of them supports streaming.</summary>
    public bool AreWithoutStreams
    {
        get
        {
            if (_rejections.IsEmpty) return false;
            IReadOnlyList<RpcServerAddress> all = _servers.ForStaleReads;
            return all.Count > 0 && all.All(HasRejected);
        }
    }

    /// <summary>Whether no server is known.</summary>
    public bool AreUnknown => _servers.Count == 0;

    public void Dispose()
    {
        _servers.Changed -= OnServersChanged;
        lock (_gate)
        {
            _isDisposed = true;
            _ = _current.DisposeAsync().AsTask();
        }
    }

    /// <summary>Counts a subscription request in the metrics.</summary>
    public void NoteRequest() => _metrics.IncrCounter("grpc.client.request.count");

    /// <summary>
    /// Switches to a new route when the connected server is not first in the list anymore, to rebalance streams across servers.
    /// </summary>
    private void OnServersChanged()
    {
        Route old;
        lock (_gate)
        {
            old = _current;
            if (_isDisposed || old.Server is not { } server || server == _servers.StaleHead) return;
            _current = new Route(this);
            _servers.Subscribed = null;
        }

        _ = old.DisposeAsync().AsTask();
    }

    private bool HasRejected(RpcServerAddress server) =>
        _rejections.TryGetValue(server.Node, out long at) && _time.GetElapsedTime(at) < RejectionTime;

    /// <summary>Connects to the first server that accepts a connection.</summary>
    private async ValueTask<Stream> ConnectAsync(Route route, CancellationToken cancellation)
    {
        string error = RpcErrors.NoServers;
        foreach (RpcServerAddress server in _servers.ForStaleReads)
        {
            if (HasRejected(server)) continue;
            // An unresponsive server can stall the TLS handshake, so the route must be able to move before it is connected.
            _servers.Subscribed = route.Server = server;
            DialResult dialed = await _dialer.DialAsync(server.EndPoint, server.Datacenter, ProtocolMode.Grpc, cancellation);
            if (dialed.Connection is { } connection)
            {
                _metrics.IncrCounter("grpc.client.connection.count");
                _metrics.SetGauge("grpc.client.connections", Interlocked.Increment(ref _open));
                return new ServerStream(connection, () => OnRejected(route, server), OnClosed);
            }

            error = dialed.Error!;
            _servers.ReportFailure(server);
        }

        throw new HttpRequestException(error);
    }

    private void OnClosed() => _metrics.SetGauge("grpc.client.connections", Interlocked.Decrement(ref _open));

    /// <summary>Handles a connection closed without any data. A server that does this twice is up but does not support streaming.</summary>
    private void OnRejected(Route route, RpcServerAddress server)
    {
        long now = _time.GetTimestamp();
        if (!_doubts.TryRemove(server.Node, out long before) || _time.GetElapsedTime(before) > SuspectedRejectionTime)
        {
            _doubts[server.Node] = now;
        }
        else
        {
            if (!HasRejected(server)) ViewLog.NotOffered(_logger, server.Node);
            _rejections[server.Node] = now;
        }

        route.RecordRejection();
    }

    /// <summary>The route to one server, valid while that server is the preferred one.</summary>
    internal sealed class Route : IAsyncDisposable
    {
        private readonly CancellationTokenSource _leaving = new();
        private int _rejected;

        public Route(ServerStreams streams)
        {
            Leaving = _leaving.Token;
            Client = SubscriptionClient.Create((_, cancellation) => streams.ConnectAsync(this, cancellation));
        }

        public HttpMessageInvoker Client { get; }

        /// <summary>Canceled when streams should move to another server.</summary>
        public CancellationToken Leaving { get; }

        /// <summary>The server of the last connection attempt; null before the first attempt.</summary>
        public RpcServerAddress? Server { get; set; }

        /// <summary>How many times a server accepted the connection but did not support streaming.</summary>
        public int Rejections => Volatile.Read(ref _rejected);

        public void RecordRejection() => Interlocked.Increment(ref _rejected);

        public async ValueTask DisposeAsync()
        {
            await _leaving.CancelAsync();
            _leaving.Dispose();
            Client.Dispose();
        }

        /// <summary>Formats a connection failure with the same text as Consul.</summary>
        public static string Describe(Exception exception)
        {
            // The innermost exception is the root cause.
            string cause = exception.GetBaseException().Message;
            return "all SubConns are in TransientFailure, latest connection error: "
                + (cause.StartsWith("dial ", StringComparison.Ordinal)
                    ? $"connection error: desc = \"transport: Error while dialing {cause}\"" : cause);
        }
    }
}

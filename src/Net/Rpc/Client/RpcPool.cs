using System.Buffers;
using System.Collections.Concurrent;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The RPC client's connection pool. Keeps one multiplexed connection per server, and opens more if thousands of RPCs are in flight. Thread
/// safe.
/// </summary>
/// <remarks>
/// RPCs have no timeout; the connection's keepalive detects dead peers. Errors are returned as results with Consul's messages, and no peer
/// behavior causes an exception.
/// </remarks>
public sealed partial class RpcPool : IAsyncDisposable
{
    private readonly ConcurrentDictionary<RpcPoolKey, RpcPoolConnection> _connections = new();
    private readonly IRpcConnector _connector;
    private readonly RpcDialer? _dialer;
    private readonly TimerWheel _timers;

    /// <param name="timers">Drives session deadlines and the reaping of idle connections.</param>
    /// <param name="blocks">The pool for session buffers; null for the process-wide pool.</param>
    public RpcPool(RpcDialer dialer, RpcPoolSettings settings, TimerWheel timers, ILogger logger, MemoryPool<byte>? blocks = null)
        : this(new YamuxConnector(dialer, settings.Yamux, timers, blocks ?? PinnedBlockPool.Small, logger), settings, timers, logger) =>
        _dialer = dialer;

    internal RpcPool(IRpcConnector connector, RpcPoolSettings settings, TimerWheel timers, ILogger logger)
    {
        _connector = connector;
        _timers = timers;
        _reaper = new Reaper(this);
        Settings = settings;
        Logger = logger;
        Liveness = new ServerLiveness(this);
    }

    /// <summary>Number of open connections.</summary>
    public int Connections => _connections.Count;

    public ServerLiveness Liveness { get; }

    public TimerWheel Timers => _timers;

    internal RpcPoolSettings Settings { get; }

    internal ILogger Logger { get; }

    /// <summary>
    /// Makes an RPC. The result must be awaited exactly once. The continuation may run on the connection's read loop and must not block
    /// (<see cref="RpcPoolSettings.InlineResponseBytesMax"/>).
    /// </summary>
    /// <param name="cancellation">Cancels the RPC by resetting its stream.</param>
    public ValueTask<RpcResponse<TReply>> CallAsync<TRequest, TReply>(
        RpcServerAddress server, RpcMethodCall<TRequest, TReply> method, TRequest request, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentNullException.ThrowIfNull(method);
        RpcPendingCall<TRequest, TReply> call = method.Rent(request);
        ValueTask<RpcResponse<TReply>> task = call.Task;
        Send(server, call, cancellation);
        return task;
    }

    /// <summary>Closes all connections. RPCs in flight fail with an error.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_disposed) return;
            _disposed = true;
        }

        _timers.Cancel(_reaper);
        await _closing.CancelAsync().ConfigureAwait(false);
        foreach (RpcPoolConnection connection in _connections.Values) await connection.CloseAsync("shutdown").ConfigureAwait(false);
        _closing.Dispose();
    }

    internal void Remove(RpcPoolKey key, RpcPoolConnection connection) =>
        _connections.TryRemove(new KeyValuePair<RpcPoolKey, RpcPoolConnection>(key, connection));

    /// <summary>Returns a number that grows while replies arrive from a server.</summary>
    internal long CountReads(RpcServerAddress server) =>
        _connections.Where(pair => pair.Value.Server == server).Sum(static pair => pair.Value.Reads);

    /// <summary>Returns the connection that the next RPC to a server would use, or null if it would have to dial.</summary>
    internal RpcPoolConnection? FindConnection(RpcServerAddress server)
    {
        LaneWithCapacity(server, out RpcPoolConnection? connection);
        return connection;
    }

    /// <summary>Sends a read again, once there is memory for its dropped reply (see <see cref="ReceiveShare"/>).</summary>
    internal async Task ResendAsync(RpcPoolConnection connection, RpcPendingCall call, long replyBytes, CancellationToken cancellation)
    {
        call.Lease = await connection.Replies.ReserveAsync(replyBytes, cancellation).ConfigureAwait(false);
        call.PrepareResend();
        Send(connection.Server, call, cancellation);
    }

    private void Send(RpcServerAddress server, RpcPendingCall call, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            call.NeverSent(RpcOutcome.Canceled, RpcErrors.MakingCallPrefix + RpcErrors.Canceled);
        else if (!TrySend(server, call, cancellation)) _ = SendLaterAsync(server, call, cancellation);
    }

    private bool TrySend(RpcServerAddress server, RpcPendingCall call, CancellationToken cancellation) =>
        FindConnection(server)?.TrySend(call, cancellation) == true;

    /// <summary>Returns the server's first lane with spare capacity, so that later lanes become idle as load drops.</summary>
    /// <param name="connection">The lane's connection; null if it has none yet.</param>
    private RpcPoolKey LaneWithCapacity(RpcServerAddress server, out RpcPoolConnection? connection)
    {
        var key = new RpcPoolKey(server.Node, server.EndPoint, Lane: 0);
        while (_connections.TryGetValue(key, out connection) && connection.IsFull) key = key with { Lane = key.Lane + 1 };
        return key;
    }

    private async Task SendLaterAsync(RpcServerAddress server, RpcPendingCall call, CancellationToken cancellation)
    {
        try
        {
            string? cause = null;
            // Retry once with a new connection if the first turns out to be broken.
            for (int broken = 0; broken < 2;)
            {
                Dialed dialed = await ConnectAsync(server, cancellation).ConfigureAwait(false);
                if (dialed.Connection is null)
                {
                    call.NeverSent(RpcOutcome.NotSent, RpcErrors.GetConnectionPrefix + dialed.Error);
                    return;
                }

                // Other callers that waited for the same dial have filled the connection.
                if (dialed.Connection.IsFull) continue;
                cause = await dialed.Connection.SendAsync(call, cancellation).ConfigureAwait(false);
                if (cause is null) return;
                dialed.Connection.Drop(cause);
                broken++;
            }

            call.NeverSent(RpcOutcome.NotSent, RpcErrors.StartStreamPrefix + cause);
        }
        catch (OperationCanceledException)
        {
            call.NeverSent(RpcOutcome.Canceled, RpcErrors.GettingClientPrefix + RpcErrors.Canceled);
        }
    }
}

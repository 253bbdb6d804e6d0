using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Demultiplexes a server's RPC port: reads a connection's first byte, sets up TLS if requested, and passes the connection to the handler
/// for its mode. Nothing is written to a rejected peer. Thread safe.
/// </summary>
/// <remarks>
/// A connection's mode is unknown until its handshake is over, so only its source address can give it priority. Connections from servers
/// are classified on a poller of their own, and never wait for a client. All other handshakes share a <see cref="HandshakeQueue"/>.
/// A server that connects from another address than it advertises, as behind NAT, waits in that queue too.
/// </remarks>
/// <param name="handlers">The handler for each mode.</param>
/// <param name="tls">Certificates and peer verification settings; null if TLS is not configured.</param>
/// <param name="pool">The pool for connection buffers; null for the process-wide large pool.</param>
public sealed class ProtocolSwitch(
    IProtocolHandlers handlers, TlsSource? tls, TimerWheel timers, ILogger logger, MemoryPool<byte>? pool = null) : ITcpServer
{
    /// <summary>The highest mode byte. A higher first byte may start a TLS record.</summary>
    private const int LastMode = (int)ProtocolMode.Grpc;

    /// <summary>The maximum unclassified connections with priority per source address, because clients may share a server's host.</summary>
    internal const int PriorityPerSourceMax = 16;

    private static readonly Lazy<SocketPoller> s_acceptPoller = new(static () => new SocketPoller("rpc-accept"));
    private static readonly Lazy<SocketPoller> s_priorityPoller = new(static () => new SocketPoller("rpc-servers"));

    private readonly SocketPoller _priorityPoller = s_priorityPoller.Value;
    private readonly ConnectionLimiter _priorityLimiter = new(PriorityPerSourceMax);
    private readonly MemoryPool<byte> _pool = pool ?? PinnedBlockPool.Large;
    private readonly ConcurrentDictionary<AcceptedConnection, bool> _open = new();
    private volatile CloseReason? _over;

    /// <summary>
    /// Timeout for the mode byte, and separately for a TLS handshake with its inner mode byte. Time in the handshake queue does not count.
    /// Zero means no timeout. Changes apply only to new connections.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Returns whether a source address belongs to a server. Called for every connection; must not block.</summary>
    public Func<IPAddress, bool> IsServerAddress { get; init; } = static _ => false;

    /// <summary>Runs the handshakes without priority.</summary>
    internal HandshakeQueue Handshakes { get; init; } = HandshakeQueue.ForPort(timers.Time);

    /// <summary>Decides whether enough file descriptors are left to serve clients. Raft is always served.</summary>
    internal OpenFiles Files { get; init; } = OpenFiles.OfProcess;

    /// <summary>Number of connections that are waiting for their mode byte or being handled.</summary>
    public int Connections => _open.Count;

    /// <summary>Accepts on a dedicated thread, so that Raft peers can connect while the socket threads and the pool are busy.</summary>
    public SocketPoller? AcceptPoller { get; } = s_acceptPoller.Value;

    public async Task ServeAsync(ITcpSocket socket)
    {
        var accepted = new AcceptedConnection(socket, timers);
        _open.TryAdd(accepted, true);
        if (_over is { } over) accepted.Abort(over);
        try
        {
            // Await the handler here, so that the classification state is not retained for the connection's lifetime.
            Task? handler = await StartAsync(accepted);
            if (handler is not null) await handler;
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            accepted.Note(CloseReason.FromException(exception));
            TransportLog.Ended(logger, accepted.Remote, accepted.Reason!);
        }
        catch (Exception exception)
        {
            TransportLog.HandlerFailed(logger, accepted.Remote, exception);
        }
        finally
        {
            _open.TryRemove(accepted, out _);
            await accepted.DisposeAsync();
        }
    }

    /// <summary>Aborts all current and future connections.</summary>
    public void AbortAll(CloseReason reason)
    {
        _over = reason;
        foreach (AcceptedConnection accepted in _open.Keys) accepted.Abort(reason);
    }

    /// <summary>Reads the mode and starts its handler. Returns null if the connection should be closed.</summary>
    private async ValueTask<Task?> StartAsync(AcceptedConnection accepted)
    {
        IPAddress source = accepted.Remote.Address;
        Classified? classified = IsServerAddress(source) && _priorityLimiter.TryEnter(source)
            ? await ClassifyWithPriorityAsync(accepted)
            : await ClassifyAsync(accepted);
        if (classified is not (ProtocolMode mode, TcpConnection connection)) return null;
        if (mode == ProtocolMode.Raft)
        {
            if (MayRaft(connection)) return handlers.OnRaftAsync(connection);
            Reject(accepted, "the certificate does not belong to a server in this datacenter", mode);
            return null;
        }

        // Client requests must not run on the threads that admit connections.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return MayServeClient(accepted) ? StartClientHandler(accepted, mode, connection) : null;
    }

    private Task? StartClientHandler(AcceptedConnection accepted, ProtocolMode mode, TcpConnection connection)
    {
        switch (mode)
        {
            case ProtocolMode.Rpc:
                return handlers.OnRpcAsync(connection);
            case ProtocolMode.Multiplexed:
                return handlers.OnMultiplexedAsync(connection);
            case ProtocolMode.Snapshot:
                return handlers.OnSnapshotAsync(connection);
            case ProtocolMode.Grpc:
                return handlers.OnGrpcAsync(connection);
            case ProtocolMode.TlsInsecure:
                return handlers.OnInsecureRpcAsync(connection);
            default:
                Reject(accepted, "unrecognized RPC byte", mode);
                return null;
        }
    }

    private async ValueTask<Classified?> ClassifyWithPriorityAsync(AcceptedConnection accepted)
    {
        try
        {
            accepted.HasPriority = true;
            await _priorityPoller.EnterAsync();
            accepted.Socket.UsePoller(_priorityPoller);
            Classified? classified = await ClassifyAsync(accepted);
            if (classified is not null) accepted.Socket.UsePoller(null);
            return classified;
        }
        finally
        {
            _priorityLimiter.Leave(accepted.Remote.Address);
        }
    }

    /// <summary>Reads the mode, after a TLS handshake if the peer requests one. Returns null if the connection should be closed.</summary>
    private async ValueTask<Classified?> ClassifyAsync(AcceptedConnection accepted)
    {
        accepted.StartDeadline(HandshakeTimeout);
        if (tls is { IsMutualCapable: true } && await accepted.PeekAsync() > LastMode) return await ClassifyNativeAsync(accepted);
        int first = await accepted.ReadAsync();
        accepted.EndDeadline();
        if (first < 0)
        {
            if (accepted.Reason is { } reason) TransportLog.Ended(logger, accepted.Remote, reason);
            return null;
        }

        var mode = (ProtocolMode)first;
        if (mode is ProtocolMode.Tls or ProtocolMode.TlsInsecure)
        {
            if (tls is not { HasCertificate: true }) return Reject(accepted, "no TLS certificate is configured", mode);
            accepted.StartDeadline(HandshakeTimeout);
            return mode == ProtocolMode.Tls ? await ClassifyInsideAsync(accepted) : await ClassifyInsecureAsync(accepted);
        }

        if (tls is { VerifiesIncoming: true }) return Reject(accepted, "plaintext connection, but incoming connections require TLS", mode);
        return new Classified(mode, Attach(accepted, accepted.Socket.OpenStream(), info: null));
    }

    /// <summary>Handles mode byte 3. The deadline covers the TLS handshake and the inner mode byte.</summary>
    private async ValueTask<Classified?> ClassifyInsideAsync(AcceptedConnection accepted)
    {
        if (await HandshakeAsync(accepted, static context => context.ForUpgrade()) is not { } connection) return null;
        int inner = await accepted.ReadAsync(connection.Stream);
        accepted.EndDeadline();
        if (inner < 0) return null;
        var mode = (ProtocolMode)inner;
        return mode is ProtocolMode.Tls or ProtocolMode.TlsInsecure ? Reject(accepted, "TLS inside TLS", mode) : new(mode, connection);
    }

    /// <summary>Handles mode byte 7, for callers that have no certificate yet. There is no inner mode byte.</summary>
    private async ValueTask<Classified?> ClassifyInsecureAsync(AcceptedConnection accepted)
    {
        TcpConnection? connection = await HandshakeAsync(accepted, static context => context.ForInsecure());
        accepted.EndDeadline();
        return connection is null ? null : new Classified(ProtocolMode.TlsInsecure, connection);
    }

    /// <summary>Handles a connection that starts directly with TLS. ALPN selects the mode.</summary>
    private async ValueTask<Classified?> ClassifyNativeAsync(AcceptedConnection accepted)
    {
        TcpConnection? connection = await HandshakeAsync(accepted, static context => context.ForNative(RpcAlpn.Offered));
        accepted.EndDeadline();
        if (connection is null) return null;
        return RpcAlpn.TryGetMode(connection.Tls!.Alpn, out ProtocolMode mode)
            ? new Classified(mode, connection)
            : Reject(accepted, $"no protocol for the ALPN name \"{connection.Tls.Alpn}\"", ProtocolMode.Tls);
    }

    private async ValueTask<TcpConnection?> HandshakeAsync(AcceptedConnection accepted, Func<TlsSource, TlsHandshake> create)
    {
        TlsOutcome outcome = accepted.HasPriority
            ? await create(tls!).RunAsync(accepted.Socket.OpenStream(forTls: true), CancellationToken.None)
            : await HandshakeStream.RunAsync(accepted, Handshakes, () => create(tls!));
        if (outcome.Stream is not null) return Attach(accepted, outcome.Stream, outcome.Info);
        accepted.Note(new CloseReason(CloseKind.Tls, outcome.Failure!));
        TransportLog.HandshakeFailed(logger, accepted.Remote, accepted.Reason!);
        return null;
    }

    private TcpConnection Attach(AcceptedConnection accepted, Stream stream, TlsConnectionInfo? info)
    {
        var connection = new TcpConnection(stream, accepted.Socket, info, _pool);
        accepted.Attach(connection);
        return connection;
    }

    /// <summary>
    /// Checks the file descriptor reserve. An agent that is disconnected immediately tries another server; if left waiting, it would just
    /// consider this server slow.
    /// </summary>
    private bool MayServeClient(AcceptedConnection accepted)
    {
        if (accepted.Socket.Native is not { } socket || Files.MayServeClient(socket, logger)) return true;
        accepted.Note(new CloseReason(CloseKind.Rejected, "too many open files"));
        return false;
    }

    /// <summary>Checks that the peer may use Raft. A client agent must not become a voter, even with a valid certificate.</summary>
    private bool MayRaft(TcpConnection connection) =>
        connection.Tls is not { IsOwnServer: false } || tls is not { DemandsServersForRaft: true };

    private Classified? Reject(AcceptedConnection accepted, string reason, ProtocolMode mode)
    {
        accepted.Note(new CloseReason(CloseKind.Rejected, reason));
        TransportLog.Rejected(logger, accepted.Remote, reason, (byte)mode);
        return null;
    }

    private readonly record struct Classified(ProtocolMode Mode, TcpConnection Connection);
}

using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Demultiplexes a server's RPC port: reads a connection's first byte, sets up TLS if requested, and passes the connection to the handler
/// for its mode. Nothing is written to a rejected peer. Thread safe.
/// </summary>
/// <param name="handlers">The handler for each mode.</param>
/// <param name="tls">Certificates and peer verification settings; null if TLS is not configured.</param>
/// <param name="pool">The pool for connection buffers; null for the process-wide large pool.</param>
public sealed class ProtocolSwitch(
    IProtocolHandlers handlers, TlsContext? tls, TimerWheel timers, ILogger logger, MemoryPool<byte>? pool = null) : ITcpServer
{
    /// <summary>The highest mode byte. A higher first byte may start a TLS record.</summary>
    private const int LastMode = (int)ProtocolMode.Grpc;

    private readonly MemoryPool<byte> _pool = pool ?? PinnedBlockPool.Large;
    private readonly ConcurrentDictionary<AcceptedConnection, bool> _open = new();
    private volatile CloseReason? _over;

    /// <summary>
    /// Timeout for the mode byte, and separately for a TLS handshake with its inner mode byte. Zero means no timeout. Changes apply only to
    /// new connections.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Decides whether enough file descriptors are left to serve clients. Raft is always served.</summary>
    internal OpenFiles Files { get; init; } = OpenFiles.OfProcess;

    /// <summary>Number of connections that are waiting for their mode byte or being handled.</summary>
    public int Connections => _open.Count;

    /// <summary>Reads the mode byte off the thread pool, so that Raft peers can connect while the pool is saturated.</summary>
    public WorkQueue? StartQueue { get; } = new("rpc-accept");

    public async Task ServeAsync(ITcpSocket socket)
    {
        var accepted = new AcceptedConnection(socket, timers);
        _open.TryAdd(accepted, true);
        if (_over is { } over) accepted.Abort(over);
        try
        {
            // Await the handler here, so that the classification state is not retained for the connection's lifetime.
            Task? handler = await ClassifyAsync(accepted);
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
    private async ValueTask<Task?> ClassifyAsync(AcceptedConnection accepted)
    {
        accepted.StartDeadline(HandshakeTimeout);
        if (tls is { IsMutualCapable: true } && await accepted.PeekAsync() > LastMode) return await StartNativeAsync(accepted, tls);
        int first = await accepted.ReadAsync();
        accepted.EndDeadline();
        if (first < 0)
        {
            if (accepted.Reason is { } reason) TransportLog.Ended(logger, accepted.Remote, reason);
            return null;
        }

        var mode = (ProtocolMode)first;
        if (mode == ProtocolMode.Tls) return await StartInsideAsync(accepted);
        if (mode == ProtocolMode.TlsInsecure) return await StartInsecureAsync(accepted);
        if (tls is { VerifiesIncoming: true }) return Reject(accepted, "plaintext connection, but incoming connections require TLS", mode);
        return await StartAsync(accepted, mode, Attach(accepted, accepted.Socket.OpenStream(), info: null));
    }

    /// <summary>Handles mode byte 3. The deadline covers the TLS handshake and the inner mode byte.</summary>
    private async ValueTask<Task?> StartInsideAsync(AcceptedConnection accepted)
    {
        if (tls is not { HasCertificate: true }) return Reject(accepted, "no TLS certificate is configured", ProtocolMode.Tls);
        accepted.StartDeadline(HandshakeTimeout);
        if (await HandshakeAsync(accepted, tls.ForUpgrade()) is not { } connection) return null;
        int inner = await accepted.ReadAsync(connection.Stream);
        accepted.EndDeadline();
        return inner < 0 ? null : await StartAsync(accepted, (ProtocolMode)inner, connection);
    }

    /// <summary>Handles mode byte 7, for callers that have no certificate yet. There is no inner mode byte.</summary>
    private async ValueTask<Task?> StartInsecureAsync(AcceptedConnection accepted)
    {
        if (tls is not { HasCertificate: true }) return Reject(accepted, "no TLS certificate is configured", ProtocolMode.TlsInsecure);
        accepted.StartDeadline(HandshakeTimeout);
        TcpConnection? connection = await HandshakeAsync(accepted, tls.ForInsecure());
        accepted.EndDeadline();
        await MoveToThreadPool();
        return connection is null || !MayServeClient(accepted) ? null : handlers.OnInsecureRpcAsync(connection);
    }

    /// <summary>Handles a connection that starts directly with TLS. ALPN selects the mode.</summary>
    private async ValueTask<Task?> StartNativeAsync(AcceptedConnection accepted, TlsContext context)
    {
        TcpConnection? connection = await HandshakeAsync(accepted, context.ForNative(RpcAlpn.Offered));
        accepted.EndDeadline();
        if (connection is null) return null;
        return RpcAlpn.TryGetMode(connection.Tls!.Alpn, out ProtocolMode mode)
            ? await StartAsync(accepted, mode, connection)
            : Reject(accepted, $"no protocol for the ALPN name \"{connection.Tls.Alpn}\"", ProtocolMode.Tls);
    }

    private async ValueTask<TcpConnection?> HandshakeAsync(AcceptedConnection accepted, TlsHandshake handshake)
    {
        TlsOutcome outcome = await handshake.RunAsync(accepted.Socket.OpenStream(forTls: true), CancellationToken.None);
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

    /// <summary>Client requests must not run on the thread that admits Raft connections.</summary>
    private static ConfiguredTaskAwaitable MoveToThreadPool() => Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private async ValueTask<Task?> StartAsync(AcceptedConnection accepted, ProtocolMode mode, TcpConnection connection)
    {
        if (mode != ProtocolMode.Raft) await MoveToThreadPool();
        if (mode != ProtocolMode.Raft && !MayServeClient(accepted)) return null;
        switch (mode)
        {
            case ProtocolMode.Rpc:
                return handlers.OnRpcAsync(connection);
            case ProtocolMode.Raft when !MayRaft(connection):
                return Reject(accepted, "the certificate does not belong to a server in this datacenter", mode);
            case ProtocolMode.Raft:
                return handlers.OnRaftAsync(connection);
            case ProtocolMode.Multiplexed:
                return handlers.OnMultiplexedAsync(connection);
            case ProtocolMode.Snapshot:
                return handlers.OnSnapshotAsync(connection);
            case ProtocolMode.Grpc:
                return handlers.OnGrpcAsync(connection);
            case ProtocolMode.Tls or ProtocolMode.TlsInsecure:
                return Reject(accepted, "TLS inside TLS", mode);
            default:
                return Reject(accepted, "unrecognized RPC byte", mode);
        }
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

    private Task? Reject(AcceptedConnection accepted, string reason, ProtocolMode mode)
    {
        accepted.Note(new CloseReason(CloseKind.Rejected, reason));
        TransportLog.Rejected(logger, accepted.Remote, reason, (byte)mode);
        return null;
    }
}

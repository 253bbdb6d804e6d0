using System.Collections.Concurrent;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>Serves a port that carries one protocol and no mode byte, in plaintext or inside TLS. Thread safe.</summary>
/// <param name="handler">Owns a connection until its task completes.</param>
/// <param name="createHandshake">Null for plaintext.</param>
/// <param name="handshakeTimeout">Zero for no timeout.</param>
public sealed class SingleProtocolServer(
    Func<TcpConnection, Task> handler, Func<TlsHandshake>? createHandshake, TimeSpan handshakeTimeout, TimerWheel timers, ILogger logger)
    : ITcpServer
{
    /// <summary>The first byte of a TLS connection.</summary>
    private const int HandshakeRecord = 0x16;

    private readonly ConcurrentDictionary<Arrival, bool> _open = new();
    private volatile CloseReason? _over;

    /// <summary>Whether a port with TLS also accepts plaintext, which it recognizes by the first byte.</summary>
    public bool AllowsPlaintext { get; init; }

    public async Task ServeAsync(ITcpSocket socket)
    {
        var arrival = new Arrival(socket, timers);
        _open.TryAdd(arrival, true);
        if (_over is { } over) arrival.Abort(over);
        try
        {
            if (await ConnectAsync(arrival) is not { } connection) return;
            arrival.Attach(connection);
            await handler(connection);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            arrival.Note(CloseReason.FromException(exception));
            TransportLog.Ended(logger, arrival.Remote, arrival.Reason!);
        }
        catch (Exception exception)
        {
            TransportLog.HandlerFailed(logger, arrival.Remote, exception);
        }
        finally
        {
            _open.TryRemove(arrival, out _);
            await arrival.DisposeAsync();
        }
    }

    public void AbortAll(CloseReason reason)
    {
        _over = reason;
        foreach (Arrival arrival in _open.Keys) arrival.Abort(reason);
    }

    /// <returns>Null if the TLS handshake fails.</returns>
    private async ValueTask<TcpConnection?> ConnectAsync(Arrival arrival)
    {
        ITcpSocket socket = arrival.Socket;
        if (createHandshake is not null) arrival.StartDeadline(handshakeTimeout);
        if (createHandshake is null || (AllowsPlaintext && await arrival.PeekAsync() != HandshakeRecord))
        {
            arrival.EndDeadline();
            return new TcpConnection(socket, PinnedBlockPool.Large);
        }

        TlsOutcome outcome = await createHandshake().RunAsync(socket.OpenStream(forTls: true), CancellationToken.None);
        arrival.EndDeadline();
        if (outcome.Stream is not null) return new TcpConnection(outcome.Stream, socket, outcome.Facts, PinnedBlockPool.Large);
        arrival.Note(new CloseReason(CloseKind.Tls, outcome.Failure!));
        TransportLog.HandshakeFailed(logger, arrival.Remote, arrival.Reason!);
        return null;
    }
}

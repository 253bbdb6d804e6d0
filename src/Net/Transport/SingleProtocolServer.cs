using System.Collections.Concurrent;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>Serves a port that carries one protocol and no mode byte, in plaintext or inside TLS. Thread safe.</summary>
/// <param name="handler">Owns a connection until its task completes.</param>
/// <param name="createHandshake">Null for plaintext.</param>
/// <param name="handshakeTimeout">Zero for no timeout. Time in the handshake queue does not count.</param>
public sealed class SingleProtocolServer(
    Func<TcpConnection, Task> handler, Func<TlsHandshake>? createHandshake, TimeSpan handshakeTimeout, TimerWheel timers, ILogger logger)
    : ITcpServer
{
    /// <summary>The first byte of a TLS connection.</summary>
    private const int HandshakeRecord = 0x16;

    private readonly ConcurrentDictionary<AcceptedConnection, bool> _open = new();
    private volatile CloseReason? _over;

    /// <summary>Whether a port with TLS also accepts plaintext, which it recognizes by the first byte.</summary>
    public bool AllowsPlaintext { get; init; }

    internal HandshakeQueue Handshakes { get; init; } = HandshakeQueue.ForPort(timers.Time);

    public async Task ServeAsync(ITcpSocket socket)
    {
        var accepted = new AcceptedConnection(socket, timers);
        _open.TryAdd(accepted, true);
        if (_over is { } over) accepted.Abort(over);
        try
        {
            if (await ConnectAsync(accepted) is not { } connection) return;
            accepted.Attach(connection);
            await handler(connection);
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

    public void AbortAll(CloseReason reason)
    {
        _over = reason;
        foreach (AcceptedConnection accepted in _open.Keys) accepted.Abort(reason);
    }

    /// <returns>Null if the TLS handshake fails.</returns>
    private async ValueTask<TcpConnection?> ConnectAsync(AcceptedConnection accepted)
    {
        ITcpSocket socket = accepted.Socket;
        if (createHandshake is not null) accepted.StartDeadline(handshakeTimeout);
        if (createHandshake is null || (AllowsPlaintext && await accepted.PeekAsync() != HandshakeRecord))
        {
            accepted.EndDeadline();
            return new TcpConnection(socket, PinnedBlockPool.Large);
        }

        TlsOutcome outcome = await HandshakeStream.RunAsync(accepted, Handshakes, createHandshake);
        accepted.EndDeadline();

        // Requests must not run on the threads that compute handshakes.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (outcome.Stream is not null) return new TcpConnection(outcome.Stream, socket, outcome.Info, PinnedBlockPool.Large);
        accepted.Note(new CloseReason(CloseKind.Tls, outcome.Failure!));
        TransportLog.HandshakeFailed(logger, accepted.Remote, accepted.Reason!);
        return null;
    }
}

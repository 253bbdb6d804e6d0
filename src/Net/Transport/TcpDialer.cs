using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// Dials servers: connects, sets up TLS if configured, and sends the mode byte. Thread safe. Network and TLS failures are returned as
/// results, never thrown.
/// </summary>
/// <param name="tls">Solely determines whether dials use TLS; null disables TLS.</param>
/// <param name="source">The source address; null lets the OS choose.</param>
/// <param name="pool">The pool for connection buffers; null for the process-wide large pool.</param>
public sealed class TcpDialer(TlsSource? tls = null, IPAddress? source = null, MemoryPool<byte>? pool = null)
{
    private readonly MemoryPool<byte> _pool = pool ?? PinnedBlockPool.Large;

    public INetwork Network { get; init; } = SystemNetwork.Instance;

    /// <summary>Timeout for connecting, and separately for the TLS handshake.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Connects and sends the mode byte. <see cref="ProtocolMode.TlsInsecure"/> always uses TLS and has no inner mode byte; other modes are
    /// sent in plaintext or inside <see cref="ProtocolMode.Tls"/>.
    /// </summary>
    /// <param name="datacenter">The server's datacenter, which is part of the name that its certificate must have.</param>
    /// <returns>The connection or an error in Consul's wording. TLS errors do not include the address.</returns>
    public ValueTask<DialResult> DialAsync(
        IPEndPoint endPoint, string datacenter, ProtocolMode mode, CancellationToken cancellation = default) =>
        ConnectAsync(endPoint, datacenter, mode, poller: null, cancellation);

    /// <summary>
    /// Like <see cref="DialAsync"/>, but the dial and its TLS handshake run on a poller, and the connection stays on that poller.
    /// </summary>
    public async ValueTask<DialResult> DialOnAsync(
        SocketPoller poller, IPEndPoint endPoint, string datacenter, ProtocolMode mode, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(poller);
        await poller.EnterAsync();
        DialResult result = await ConnectAsync(endPoint, datacenter, mode, poller, cancellation);
        result.Connection?.UsePoller(poller);
        return result;
    }

    /// <summary>Connects in plaintext without a mode byte, for protocols that have their own port.</summary>
    public ValueTask<DialResult> DialPlainAsync(IPEndPoint endPoint, CancellationToken cancellation = default) =>
        ConnectAsync(endPoint, datacenter: "", mode: null, poller: null, cancellation);

    /// <summary>Connects with a TLS handshake of the caller's and without a mode byte, for protocols that have their own port.</summary>
    /// <param name="openTunnel">Runs before the handshake, if the end point is a proxy. Returns its error or null.</param>
    public async ValueTask<DialResult> DialTlsAsync(
        IPEndPoint endPoint, TlsHandshake handshake, Func<Stream, CancellationToken, Task<string?>>? openTunnel,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(endPoint);
        ArgumentNullException.ThrowIfNull(handshake);
        using var limit = new TimeoutSource(Timeout, Network.Time, cancellation);
        ITcpSocket? socket = null;
        try
        {
            socket = await Network.ConnectAsync(endPoint, source, limit.Token);
            limit.CancelAfter(Timeout);
            Stream stream = socket.OpenStream(forTls: true);
            if (openTunnel is not null && await openTunnel(stream, limit.Token) is { } rejection)
            {
                await stream.DisposeAsync();
                return new DialResult(null, Prefix(endPoint) + rejection);
            }

            TlsOutcome outcome = await handshake.RunAsync(stream, limit.Token);
            return outcome.Stream is null ? new DialResult(null, Prefix(endPoint) + outcome.Failure)
                : new DialResult(new TcpConnection(outcome.Stream, socket, outcome.Info, _pool), null);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            socket?.Dispose();
            return new DialResult(null, $"{Prefix(endPoint)}{Cause(exception, isConnected: socket is not null, cancellation)}");
        }
    }

    private async ValueTask<DialResult> ConnectAsync(
        IPEndPoint endPoint, string datacenter, ProtocolMode? mode, SocketPoller? poller, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(endPoint);
        using var limit = new TimeoutSource(Timeout, Network.Time, cancellation);
        ITcpSocket? socket = null;
        try
        {
            socket = await Network.ConnectAsync(endPoint, source, poller, limit.Token);
            if (mode is { } inner && (inner == ProtocolMode.TlsInsecure || tls is { DialsTls: true }))
            {
                limit.CancelAfter(Timeout);
                return await UpgradeAsync(socket, endPoint, datacenter, inner, limit.Token);
            }

            Stream stream = socket.OpenStream();
            if (mode is { } first) await SendAsync(stream, first, limit.Token);
            return new DialResult(new TcpConnection(stream, socket, tls: null, _pool), null);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            socket?.Dispose();
            return new DialResult(null, $"{Prefix(endPoint)}{Cause(exception, isConnected: socket is not null, cancellation)}");
        }
    }

    private async ValueTask<DialResult> UpgradeAsync(
        ITcpSocket socket, IPEndPoint endPoint, string datacenter, ProtocolMode mode, CancellationToken cancellation)
    {
        bool insecure = mode == ProtocolMode.TlsInsecure;
        Stream stream = socket.OpenStream(forTls: true);
        await SendAsync(stream, insecure ? mode : ProtocolMode.Tls, cancellation);
        TlsSource context = tls ?? TlsSource.None;
        TlsOutcome outcome = await context.ForDatacenter(datacenter).RunAsync(stream, cancellation);
        if (outcome.Stream is null)
        {
            string failure = outcome.Failure == TlsHandshake.TimedOut ? Prefix(endPoint) + outcome.Failure : outcome.Failure!;
            return new DialResult(null, failure);
        }

        var connection = new TcpConnection(outcome.Stream, socket, outcome.Info, _pool);
        if (insecure) return new DialResult(connection, null);
        try
        {
            await SendAsync(outcome.Stream, mode, cancellation);
            return new DialResult(connection, null);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            CloseReason reason = CloseReason.FromException(exception);
            connection.Abort(reason);
            await connection.DisposeAsync();
            return new DialResult(null, $"{Prefix(endPoint)}{reason}");
        }
    }

    private static ValueTask SendAsync(Stream stream, ProtocolMode mode, CancellationToken cancellation) =>
        stream.WriteAsync(new[] { (byte)mode }, cancellation);

    /// <summary>Returns the error prefix. As in Consul, it includes the configured source address, with port 0.</summary>
    private string Prefix(IPEndPoint endPoint) =>
        source is null ? $"dial tcp {endPoint}: " : $"dial tcp {new IPEndPoint(source, 0)}->{endPoint}: ";

    private static string Cause(Exception exception, bool isConnected, CancellationToken cancellation) => exception switch
    {
        OperationCanceledException => cancellation.IsCancellationRequested ? "operation was canceled" : TlsHandshake.TimedOut,
        SocketException when !isConnected => $"connect: {CloseReason.FromException(exception)}",
        _ => CloseReason.FromException(exception).Text,
    };
}

using System.Globalization;
using System.Security.Cryptography;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>A gRPC call to a peer's server, on its own TLS connection. Nothing is sent before the server has been verified.</summary>
internal sealed class PeerCall : IAsyncDisposable
{
    private readonly TcpConnection _connection;
    private readonly Http2Connection _http;
    private readonly Task<string?> _reading;

    private PeerCall(TcpConnection connection, TimerWheel timers, string serverName, string path)
    {
        _connection = connection;
        HeaderField[] headers =
        [
            new(":method", "POST"), new(":scheme", "https"), new(":path", path), new(":authority", serverName),
            GrpcRouter.ContentType, new("te", "trailers"),
        ];
        _http = Http2Connection.Connect(connection, timers, headers, out Http2Stream stream);
        Stream = stream;
        _reading = _http.RunAsync();
    }

    public Http2Stream Stream { get; }

    /// <summary>The status with which the server has ended the call, or the reason that it has none.</summary>
    public GrpcStatus Status =>
        int.TryParse(Stream.FindHeader(GrpcStatus.CodeTrailer), NumberStyles.None, CultureInfo.InvariantCulture, out int code)
            ? new GrpcStatus((GrpcCode)code, PeerProblems.Shorten(GrpcStatus.Unescape(Stream.FindHeader(GrpcStatus.MessageTrailer))))
            : new GrpcStatus(
                GrpcCode.Unavailable, PeerProblems.Shorten(Stream.EndReason ?? "the connection or the call ended without a status"));

    /// <returns>The call, whose request starts with its first write, or an error.</returns>
    public static async ValueTask<(PeerCall? Call, string? Error)> DialAsync(
        PeerContext context, ClusterPeering dialer, string address, string path, CancellationToken cancellation)
    {
        if (PeerServerAddress.Split(address, out string host, out ushort port) is { } invalid) return (null, invalid);
        if (LoadRoots(context, dialer, out string? error) is not { } tls) return (null, "the peer's CA is unusable: " + error);

        var transport = new PeerTransport(context, () => tls.ForNamedServer(dialer.PeerServerName, context.Time.GetUtcNow()), cancellation);
        bool isLocal = PeerRoutes.FindLocalGateways(context.State).Contains(address);
        (TcpConnection? connection, error) = await transport.DialAsync(host, port, isLocal ? ProxySettings.None : context.Proxies);
        return connection is null ? (null, PeerProblems.Shorten(error!))
            : (new PeerCall(connection, context.Server.Agent.Timers, dialer.PeerServerName, path), null);
    }

    /// <summary>Ends the request and waits for the end of the call, because closing earlier could discard the last message.</summary>
    public async Task FinishAsync(TimeProvider time, CancellationToken cancellation)
    {
        Stream.EndRequest();
        using var timeout = new TimeoutSource(PeerStreamDriver.CloseTimeout, time, cancellation);
        await StreamSignal.ReadAsync(Stream, static _ => true, timeout.Token);
    }

    public async ValueTask DisposeAsync()
    {
        _connection.Abort(CloseReason.LocalClose);
        await _reading;
        _http.Dispose();
        await _connection.DisposeAsync();
    }

    private static TlsSource? LoadRoots(PeerContext context, ClusterPeering dialer, out string? error)
    {
        try
        {
            TlsSettings settings = context.CreateTlsSettings(new AutoConfigCertificates("", "", dialer.PeerCaPems ?? [], []));
            return TlsSource.TryLoad(settings, NullLogger.Instance, out error);
        }
        catch (CryptographicException ex)
        {
            error = ex.Message;
            return null;
        }
    }
}

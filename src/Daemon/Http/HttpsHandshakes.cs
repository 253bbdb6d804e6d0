using Consul.Fast.Net.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>Connection middleware between the connection limiter and Kestrel that performs the TLS handshake.</summary>
internal sealed class HttpsHandshakes(TlsContext tls, TimeSpan limit, ILogger logger)
{
    /// <summary>
    /// The handshake timeout for a client over the connection limit, which gets the 429 response only if it is fast enough.
    /// </summary>
    private static readonly TimeSpan RefusalLimit = TimeSpan.FromMilliseconds(250);

    public async Task OnConnectionAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        // A reload may remove the certificate while the port is open.
        string? failure = tls.HasCertificate
            ? await ((HttpsConnection)connection).OpenAsync(tls.ForHttps(), limit) : "tls: no certificate is configured";
        if (failure is null) await next(connection);
        else if (failure.Length > 0) HttpLog.HandshakeFailed(logger, connection.RemoteEndPoint, failure);
    }

    /// <summary>Performs the handshake for a rejected client. Returns true if the error response can be written.</summary>
    public async Task<bool> OpenForRefusalAsync(ConnectionContext connection) =>
        await ((HttpsConnection)connection).OpenAsync(tls.ForHttps(), RefusalLimit) is null;
}

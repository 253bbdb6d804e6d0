using Consul.Fast.Net.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>Stands between the limit of connections and the web server: lets through who has shaken hands.</summary>
internal sealed class HttpsHandshakes(TlsContext tls, TimeSpan limit, ILogger logger)
{
    /// <summary>A client above the limit gets to read why, if it is quick.</summary>
    private static readonly TimeSpan RefusalLimit = TimeSpan.FromMilliseconds(250);

    public async Task OnConnectionAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        // A reload may remove the certificate while the port is open.
        string? failure = tls.HasCertificate
            ? await ((HttpsConnection)connection).OpenAsync(tls.ForHttps(), limit) : "tls: no certificate is configured";
        if (failure is null) await next(connection);
        else if (failure.Length > 0) HttpLog.HandshakeFailed(logger, connection.RemoteEndPoint, failure);
    }

    /// <summary>True when an answer can be written to a client that is not served.</summary>
    public async Task<bool> OpenForRefusalAsync(ConnectionContext connection) =>
        await ((HttpsConnection)connection).OpenAsync(tls.ForHttps(), RefusalLimit) is null;
}

using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>Performs the TLS handshakes of HTTPS connections, each with the certificates that are current. Thread safe.</summary>
/// <param name="limit">The handshake timeout; zero means no limit.</param>
internal sealed class HttpsHandshakes(TlsSource tls, TimeSpan limit, ILogger logger)
{
    /// <summary>
    /// The handshake timeout for a client over the connection limit, which gets the 429 response only if it is fast enough.
    /// </summary>
    private static readonly TimeSpan RejectionTimeout = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<HttpsConnection> _inFlight = [];
    private volatile bool _isStopped;

    /// <summary>Returns true if the connection is ready for HTTP.</summary>
    /// <param name="isAdmitted">False for a client over the connection limit, whose failures are not logged.</param>
    public async Task<bool> RunAsync(HttpsConnection connection, TlsConnectionLimiter limiter, SocketPoller? poller, bool isAdmitted)
    {
        lock (_inFlight)
        {
            if (_isStopped) return false;
            connection.Attach(poller);
            _inFlight.Add(connection);
        }

        try
        {
            // A reload may remove the certificate while the port is open.
            string? failure = tls.HasCertificate
                ? await connection.OpenAsync(tls.ForHttps(), limiter, isAdmitted ? limit : RejectionTimeout)
                : "tls: no certificate is configured";
            if (failure is { Length: > 0 } && isAdmitted && !_isStopped)
                HttpLog.HandshakeFailed(logger, connection.RemoteEndPoint, failure);
            return failure is null;
        }
        finally
        {
            lock (_inFlight) _inFlight.Remove(connection);
        }
    }

    /// <summary>Aborts the handshakes in flight, and rejects later ones.</summary>
    public void Stop()
    {
        HttpsConnection[] connections;
        lock (_inFlight) (_isStopped, connections) = (true, [.. _inFlight]);
        foreach (HttpsConnection connection in connections) connection.Abort();
    }
}

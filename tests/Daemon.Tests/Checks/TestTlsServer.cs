using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>A TLS server with a certificate from an unknown issuer. Responds to every request with 200.</summary>
internal sealed class TestTlsServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly SslServerAuthenticationOptions _options;

    /// <param name="issuerAddress">The issuer certificate URL to put in the certificate; null for none.</param>
    public TestTlsServer(string? issuerAddress = null)
    {
        // Offline, or the server would fetch the issuer itself. The certificate is never disposed, because handshakes may outlive the test.
        X509Certificate2 certificate = CreateCertificate(issuerAddress);
        _options = new() { ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true) };
        _listener.Start();
        _ = AcceptAsync();
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>Serves one request on an existing connection and returns the request's head.</summary>
    public async Task<string> ServeAsync(Stream connection)
    {
        await using var stream = new SslStream(connection);
        await stream.AuthenticateAsServerAsync(_options);
        string request = await ReadHeadAsync(stream);
        await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"u8.ToArray());
        return request;
    }

    public static async Task<string> ReadHeadAsync(Stream stream)
    {
        var head = new StringBuilder();
        var one = new byte[1];
        while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal) && await stream.ReadAsync(one) > 0)
        {
            head.Append((char)one[0]);
        }

        return head.ToString();
    }

    public void Dispose() => _listener.Dispose();

    private static X509Certificate2 CreateCertificate(string? issuerAddress)
    {
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var issuer = new CertificateRequest("CN=unknown issuer", issuerKey, HashAlgorithmName.SHA256);
        issuer.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        (DateTimeOffset from, DateTimeOffset until) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using X509Certificate2 ca = issuer.CreateSelfSigned(from, until);
        var request = new CertificateRequest("CN=server", key, HashAlgorithmName.SHA256);
        if (issuerAddress is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [issuerAddress]));
        }

        using X509Certificate2 bare = request.Create(ca, from, until, [1, 2, 3]);
        return bare.CopyWithPrivateKey(key);
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                TcpClient client = await _listener.AcceptTcpClientAsync();
                _ = ServeAndCloseAsync(client);
            }
            catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ServeAndCloseAsync(TcpClient client)
    {
        using (client)
        {
            try
            {
                await ServeAsync(client.GetStream());
            }
            catch (Exception ex) when (ex is IOException or AuthenticationException)
            {
                // The client rejected the certificate.
            }
        }
    }
}

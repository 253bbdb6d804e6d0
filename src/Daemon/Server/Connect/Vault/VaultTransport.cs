using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>Opens the connections to Vault. The TLS files are read for each connection, so that they can be replaced at any time.</summary>
internal static class VaultTransport
{
    /// <summary>Connections are replaced regularly, so that a new address or client certificate takes effect.</summary>
    private static readonly TimeSpan s_connectionLifetime = TimeSpan.FromMinutes(1);

    /// <summary>Reads the files with certificates and credentials.</summary>
    public static WorkQueue Files { get; } = new("Vault files");

    public static HttpMessageHandler CreateHandler(VaultSettings settings, INetwork network) => new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        PooledConnectionLifetime = s_connectionLifetime,
        // The handler omits its own handshake if it receives a TLS stream.
        ConnectCallback = (call, cancellation) => ConnectAsync(settings, network, call.InitialRequestMessage.RequestUri!, cancellation),
    };

    private static async ValueTask<Stream> ConnectAsync(VaultSettings settings, INetwork network, Uri url, CancellationToken cancellation)
    {
        // A connection attempt outlives the request that started it.
        using var timeout = new TimeoutSource(VaultRequest.DefaultTimeout, network.Time, cancellation);
        // An in-memory network has no host names, proxies or TLS.
        if (network is not SystemNetwork)
            return (await network.ConnectAsync(new(IPAddress.Parse(url.IdnHost), url.Port), source: null, timeout.Token)).OpenStream();
        ProbeTls? tls = url.Scheme == "https" ? await Files.RunAsync(() => LoadTls(settings)).WaitAsync(timeout.Token) : null;
        ProbeUrl? proxy = new ProxySettings(Environment.GetEnvironmentVariable).For(url.Scheme, url.IdnHost, url.Port);
        using var deadline = new Deadline(VaultRequest.DefaultTimeout, timeout.Token);
        return (await Connection.OpenAsync(new Route(url.IdnHost, url.Port, proxy, IsTunnel: true, tls), deadline)).Stream;
    }

    private static ProbeTls LoadTls(VaultSettings settings)
    {
        var files = new PemFiles(settings.TlsFiles);
        X509Certificate2Collection cas = [], issuers = [];
        X509Certificate2? certificate = null;
        if (!files.TryLoadCaCertificates(cas, out string? error)
            || (settings.TlsFiles.CertFile.Length > 0 && !files.TryLoadKeyPair(out certificate, issuers, out error)))
        {
            throw new DialException(error!);
        }

        return new ProbeTls(settings.TlsServerName, settings.TlsSkipVerify)
        {
            CaCertificates = cas.Count > 0 ? cas : null,
            ClientCertificate = certificate is null ? null : PlatformTls.CreateContext(certificate, issuers),
        };
    }
}

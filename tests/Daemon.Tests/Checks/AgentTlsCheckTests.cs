using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>HTTPS checks that use the agent's TLS certificates, against a server that requires a client certificate.</summary>
public sealed class AgentTlsCheckTests : IDisposable
{
    private readonly TestCa _root = new("Root");
    private readonly TestCa _ca;
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly SslServerAuthenticationOptions _options;
    private readonly string _folder = Directory.CreateTempSubdirectory("check-tls-").FullName;
    private volatile string _shown = "";

    public AgentTlsCheckTests()
    {
        // An intermediate CA: a configured CA is trusted even if it is not a root.
        _ca = new TestCa("Authority", _root);
        _options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(_ca.Issue("server", ["n1", "web.test"]), null, offline: true),
            ClientCertificateRequired = true,
#pragma warning disable CA5359 // What is shown is tested, not whether it is trusted.
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            {
                _shown = certificate?.Subject ?? "";
                return true;
            },
#pragma warning restore CA5359
        };
        _listener.Start();
        _ = AcceptAsync();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _ca.Dispose();
        _root.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("n1", "", "passing", "Output: ok")]
    [InlineData("n2", "web.test", "passing", "Output: ok")]
    [InlineData("n2", "", "critical", "x509: certificate is valid for n1, web.test, not n2")]
    [InlineData(null, "n1", "critical", "x509: certificate signed by unknown authority")]
    public async Task Agent_certificates_are_used_when_enabled_for_checks(string? agent, string named, string status, string output)
    {
        using var harness = new CheckHarness(tls: new CheckTls(Load()));
        harness.Environment.Tls.UseAgent(agent);
        CheckResult result = await harness.RunOnceAsync(new HttpCheck(harness.Environment, new CheckType
        {
            CheckId = "c",
            Http = $"https://{_listener.LocalEndpoint}/",
            IntervalNs = 1_000_000_000,
            TlsServerName = named,
        }));
        Assert.Equal(status, result.Status);
        Assert.EndsWith(output, result.Output);
        if (status == "passing") Assert.Equal("CN=agent", _shown);
    }

    [Theory]
    [InlineData(false, "critical", "x509: certificate has expired or is not yet valid: current time")]
    [InlineData(true, "passing", "Output: ok")]
    public async Task Expired_issuing_ca_is_trusted_only_after_its_renewal(bool isRenewed, string status, string output)
    {
        using var expired = new TestCa("Authority", _root, daysLeft: -1, renewed: _ca);
        using var harness = new CheckHarness(tls: new CheckTls(Load(expired.Pem + (isRenewed ? _ca.Pem : ""))));
        harness.Environment.Tls.UseAgent("n1");
        var check = new CheckType { CheckId = "c", Http = $"https://{_listener.LocalEndpoint}/", IntervalNs = 1_000_000_000 };
        CheckResult result = await harness.RunOnceAsync(new HttpCheck(harness.Environment, check));
        Assert.Equal(status, result.Status);
        Assert.Contains(output, result.Output, StringComparison.Ordinal);
    }

    private TlsSource Load(string? trusted = null)
    {
        string Write(string name, string pem)
        {
            string path = Path.Combine(_folder, name);
            File.WriteAllText(path, pem);
            return path;
        }

        using X509Certificate2 own = _ca.Issue("agent", ["client.dc1.consul"]);
        var settings = new TlsSettings
        {
            CaFile = Write("ca.pem", trusted ?? _ca.Pem),
            CertFile = Write("cert.pem", own.ExportCertificatePem()),
            KeyFile = Write("key.pem", own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
        };
        return TlsSource.TryLoad(settings, NullLogger.Instance, out string? error) ?? throw new InvalidOperationException(error);
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                using TcpClient client = await _listener.AcceptTcpClientAsync();
                await using var stream = new SslStream(client.GetStream());
                await stream.AuthenticateAsServerAsync(_options);
                await TestTlsServer.ReadHeadAsync(stream);
                await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok"u8.ToArray());
            }
            catch (Exception ex) when (ex is IOException or AuthenticationException)
            {
                // The client rejected the certificate.
            }
            catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

/// <summary>A <c>ca_file</c> with issuing CAs, but without their root.</summary>
public sealed class ExpiredIssuerTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("issuers-");
    private readonly TestCa _root = new("Root");

    public void Dispose()
    {
        _root.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Expired_ca_is_reported_and_not_trusted_beside_a_valid_one()
    {
        using TestCa expired = new("Expired", _root, daysLeft: -1), current = new("Current", _root);
        AgentConfig old = Configure(expired, expired.Pem + current.Pem), renewed = Configure(current, expired.Pem + current.Pem);
        Assert.Equal("x509: certificate has expired or is not yet valid", await AcceptAsync(renewed, old));
        Assert.Null(await AcceptAsync(renewed, renewed));
        Assert.StartsWith("the CA \"CN=Expired\" in ", Assert.Single(ConfigPreflight.Run(renewed).Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Ca_that_was_renewed_with_its_key_stays_trusted(bool isExpiredFirst)
    {
        using TestCa expired = new("Issuer", _root, daysLeft: -1), current = new("Issuer", _root, renewed: expired);
        AgentConfig config = Configure(expired, isExpiredFirst ? expired.Pem + current.Pem : current.Pem + expired.Pem);
        Assert.Null(await AcceptAsync(config, config));
        Assert.Empty(ConfigPreflight.Run(config).Warnings);
    }

    /// <summary>Returns why the server rejects the client, or null.</summary>
    private static async Task<string?> AcceptAsync(AgentConfig server, AgentConfig client)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new TcpClient();
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient far = await listener.AcceptTcpClientAsync();
        TlsOutcome[] outcomes = await Task.WhenAll(
            Load(server).ForUpgrade().RunAsync(far.GetStream(), default).AsTask(),
            Load(client).ForDatacenter("dc1").RunAsync(near.GetStream(), default).AsTask()).WaitAsync(Until.Deadline);
        foreach (SslStream stream in outcomes.Select(static outcome => outcome.Stream).OfType<SslStream>()) await stream.DisposeAsync();
        return outcomes[0].Failure;

        static TlsSource Load(AgentConfig config) => AgentTls.Load(config, NullLogger.Instance).Cluster;
    }

    /// <summary>Configures a server that presents a certificate of the issuer, followed by the issuer's own.</summary>
    private AgentConfig Configure(TestCa issuer, string trusted)
    {
        using X509Certificate2 certificate = issuer.Server();
        string file = Path.Combine(_folder.FullName, certificate.SerialNumber);
        File.WriteAllText($"{file}-ca.pem", trusted);
        File.WriteAllText($"{file}.pem", $"{certificate.ExportCertificatePem()}\n{issuer.Pem}");
        File.WriteAllText($"{file}.key", certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
        return ConfigSetup.Server($"""verify_incoming = true ca_file = "{file}-ca.pem" cert_file = "{file}.pem" key_file = "{file}.key" """).Config;
    }
}

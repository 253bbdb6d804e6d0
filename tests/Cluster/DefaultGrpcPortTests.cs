using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Peering;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The gRPC port that a server opens by default with <c>api_version = "1.21"</c>.</summary>
public sealed class DefaultGrpcPortTests : IDisposable
{
    private const int Port = 8503;
    private const string Verifies = "verify_incoming = true ";
    private const string Sign = "connectca.ConnectCAService/Sign";
    private const string Rejected = "16: this method needs a client certificate", Reached = "3: CSR is required";

    private readonly TestCa _ca = new();

    public void Dispose() => _ca.Dispose();

    [Theory]
    [InlineData(Verifies, Rejected)]
    [InlineData(Verifies + "acl { enabled = true }", Rejected)]
    [InlineData("verify_incoming_rpc = true verify_incoming_https = true", Rejected)]
    [InlineData(Verifies + """acl { enabled = true default_policy = "deny" tokens { master = "root" default = "root" } }""", Reached)]
    [InlineData(Verifies + "ports { grpc_tls = 8503 }", Reached)]
    [InlineData(Verifies + "tls { grpc { verify_incoming = false } }", Reached)]
    [InlineData("verify_incoming_rpc = true", Reached)]
    public Task Signing_needs_a_certificate_if_nothing_else_protects_it(string config, string expected) => VirtualCluster.RunAsync(1, async cluster =>
        Assert.StartsWith(expected, await CallAsync(await StartAsync(cluster, config), Sign), StringComparison.Ordinal));

    [Fact]
    public Task Only_signing_and_xds_need_a_certificate_from_the_agents_ca() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent server = await StartAsync(cluster, Verifies + "ports { grpc = 8502 }");
        using var other = new TestCa("Other");
        using X509Certificate2 trusted = _ca.Client(), foreign = other.Client();
        Assert.Equal(Reached, await CallAsync(server, Sign, trusted));
        Assert.StartsWith(Rejected, await CallAsync(server, Sign, foreign), StringComparison.Ordinal);
        Assert.StartsWith("0", await CallAsync(server, "dataplane.DataplaneService/GetSupportedDataplaneFeatures"), StringComparison.Ordinal);

        (await server.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":80,"Connect":{"SidecarService":{}}}""")).Expect(200);
        using DeltaClient unverified = CreateEnvoy(_ => ConnectAsync(server)), verified = CreateEnvoy(_ => ConnectAsync(server, trusted));
        using DeltaClient plaintext = CreateEnvoy(cancellation => server.ConnectAsync(8502, cancellation));
        Assert.StartsWith(Rejected, await unverified.FollowToEndAsync(), StringComparison.Ordinal);
        await verified.FollowAsync();
        await plaintext.FollowAsync();
        JsonElement ports = (await server.Api.Get("/v1/agent/self")).Json.GetProperty("xDS").GetProperty("Ports");
        Assert.Equal("""{"Plaintext":8502,"TLS":-1}""", ports.GetRawText());
    });

    [Fact]
    public Task Peers_need_no_certificate() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer server = await PeeredServer.StartAsync(
            cluster, "east", await WriteFilesAsync(cluster), $$"""-hcl={{Verifies}} acl { default_policy = "allow" }""");
        using ScriptedDialer dialer = server.CreateDialer();
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();
        Assert.NotEmpty(await dialer.ExchangeAsync(token));
        Assert.StartsWith(Rejected, await CallAsync(server.Agent, Sign), StringComparison.Ordinal);
    });

    private static DeltaClient CreateEnvoy(Func<CancellationToken, ValueTask<Stream>> connect) =>
        new(new AdsTarget(new DnsEndPoint("server", Port)) { Connect = connect }, "web-sidecar-proxy");

    private async Task<string> CallAsync(ClusterAgent server, string method, X509Certificate2? certificate = null)
    {
        using var call = new OutgoingPeerCall((SslStream)await ConnectAsync(server, certificate), "localhost", "/hashicorp.consul." + method, "");
        return (await call.InvokeAsync([])).Status;
    }

    private async ValueTask<Stream> ConnectAsync(ClusterAgent server, X509Certificate2? certificate = null)
    {
        var stream = new SslStream(await server.ConnectAsync(Port, default));
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]),
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
            AllowTlsResume = false,
        });
        return stream;
    }

    private async Task<ClusterAgent> StartAsync(VirtualCluster cluster, string config) =>
        (await cluster.StartServersAsync(1, "-api-version=1.21", "-client=0.0.0.0", await WriteFilesAsync(cluster), $"-hcl={config}"))[0];

    /// <returns>The flag that names the files.</returns>
    private async Task<string> WriteFilesAsync(VirtualCluster cluster)
    {
        using X509Certificate2 certificate = _ca.Server();
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        string file = Path.Combine(cluster.Directory, "server");
        await File.WriteAllTextAsync($"{file}-ca.pem", _ca.Pem);
        await File.WriteAllTextAsync($"{file}.pem", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{file}.key", key.ExportECPrivateKeyPem());
        return $"""-hcl=verify_outgoing = true ca_file = "{file}-ca.pem" cert_file = "{file}.pem" key_file = "{file}.key" """;
    }
}

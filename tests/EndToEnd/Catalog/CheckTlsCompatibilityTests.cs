using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;
using static System.Net.Security.TlsCipherSuite;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Checks and watch handlers accept the servers that Consul accepts. The agent's other connections do not.</summary>
[Trait("LinuxOnly", "needs OpenSSL's configuration")]
public sealed class CheckTlsCompatibilityTests : IDisposable
{
    private const string Name = "localhost", Passing = "200 OK", Untrusted = "unknown authority", NoSuite = "handshake failure";
    private const string MetricsProxy = "/v1/internal/ui/metrics-proxy/api/v1/query";

    private readonly string _folder = Leftovers.NewFolder("anchors");
    private readonly List<TcpListener> _listeners = [];
    private readonly TestCa _root = new("root"), _issuer;
    private int _watchRequests;

    public CheckTlsCompatibilityTests() => _issuer = new TestCa("issuer", _root);

    public void Dispose()
    {
        foreach (TcpListener listener in _listeners) listener.Dispose();
        _issuer.Dispose();
        _root.Dispose();
    }

    [Fact]
    public async Task System_store_may_lack_the_root_and_servers_may_have_older_suites()
    {
        using TestCa sibling = new("sibling", _root), impostor = new("issuer", _root);
        using var forger = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 issued = _issuer.Server(), pinned = sibling.Server(), rsa = CreateRsaCertificate();
        string url = Serve(issued, _issuer.Certificate);
        using Agent agent = await StartAsync([_issuer.Certificate, pinned, rsa], $$$"""
            {"watches":[{"type":"nodes","handler_type":"http","http_handler_config":{"path":"{{{url}}}watch"}}],
             {{{ConfigureMetricsProxy(url)}}} }
            """);

        await ExpectAsync(
            agent,
            (url, Passing), (Serve(issued), Passing), (Serve(pinned), Passing), (Serve(pinned, sibling.Certificate), Passing),
            (Serve(sibling.Server(), sibling.Certificate), Untrusted), (Serve(impostor.Server(), impostor.Certificate), Untrusted),
            (Serve(_issuer.Issue("forged", [Name], forger: forger)), Untrusted),
            (Serve(_issuer.Issue("old", [Name], fromDays: -2, toDays: -1)), "expired"),
            (Serve(_issuer.Issue("other", ["other.test"])), "not localhost"),
            (Serve(_issuer.Issue("client", [Name], serverUse: false)), "incompatible key usage"),
            (Serve(issued, suite: TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256), Passing),
            (Serve(issued, suite: TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA), Passing),
            (Serve(issued, suite: TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384), Passing),
            (Serve(rsa, suite: TLS_RSA_WITH_AES_128_GCM_SHA256), Passing));
        await Until.True(() => Volatile.Read(ref _watchRequests) > 0, "the watch handler's request");
        Assert.Equal(502, (await agent.Api.Get(MetricsProxy)).Status);
    }

    [Fact]
    public async Task Configured_CAs_and_suites_take_precedence()
    {
        using var own = new TestCa("own");
        string file = Path.Combine(_folder, "own.pem");
        await File.WriteAllTextAsync(file, own.Pem);
        using Agent agent = await StartAsync([_root.Certificate, _issuer.Certificate], $$"""
            {"enable_agent_tls_for_checks":true,"ca_file":"{{file}}","tls_cipher_suites":"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}
            """);

        await ExpectAsync(
            agent,
            (Serve(own.Server(), suite: TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256), Passing),
            (Serve(own.Server(), suite: TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA), NoSuite),
            (Serve(_issuer.Server(), _issuer.Certificate), Untrusted));
    }

    [SharedLibraryFact]
    public async Task Cipher_list_of_the_host_takes_precedence()
    {
        const string Policy = """
            openssl_conf = init
            [init]
            ssl_conf = ssl
            [ssl]
            system_default = policy
            [policy]
            CipherString = ECDHE+AESGCM
            """;
        using Agent agent = await StartAsync(
            [_root.Certificate, _issuer.Certificate], $"{{ {ConfigureMetricsProxy(Serve(_issuer.Server()))} }}", Policy);

        await ExpectAsync(
            agent,
            (Serve(_issuer.Server(), suite: TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256), Passing),
            (Serve(_issuer.Server(), suite: TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA), NoSuite));
        // Unlike in the first test, the store has the root.
        Assert.Equal(200, (await agent.Api.Get(MetricsProxy)).Status);
    }

    private static string ConfigureMetricsProxy(string url) =>
        $$""" "ui_config":{"enabled":true,"metrics_provider":"prometheus","metrics_proxy":{"base_url":"{{url}}"} } """;

    /// <summary>Registers a check for each URL, and waits for a part of its output.</summary>
    private static async Task ExpectAsync(Agent agent, params (string Url, string Output)[] checks)
    {
        foreach ((int index, (string url, _)) in checks.Index())
        {
            string check = $$"""{"Name":"c{{index}}","HTTP":"{{url}}","TLSServerName":"{{Name}}","Interval":"1s"}""";
            (await agent.Api.Put("/v1/agent/check/register", check)).Expect(200);
        }

        foreach ((int index, (_, string expected)) in checks.Index())
        {
            string output = "";
            await Until.True(
                async () =>
                {
                    JsonElement check = (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty($"c{index}");
                    output = check.GetProperty("Output").GetString()!;
                    return output.Contains(expected, StringComparison.Ordinal);
                },
                () => $"'{expected}' from check {index} instead of '{output}'");
        }
    }

    private static X509Certificate2 CreateRsaCertificate()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=rsa", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Name);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyEncipherment, critical: true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private async Task<Agent> StartAsync(X509Certificate2[] systemStore, string config, string policy = "")
    {
        string store = Path.Combine(_folder, "store.pem"), settings = Path.Combine(_folder, "openssl.cnf");
        await File.WriteAllLinesAsync(store, systemStore.Select(static certificate => certificate.ExportCertificatePem()));
        await File.WriteAllTextAsync(settings, policy);
        return await Agent.StartAsync(new AgentOptions
        {
            Environment = { ["SSL_CERT_FILE"] = store, ["SSL_CERT_DIR"] = Path.Combine(_folder, "none"), ["OPENSSL_CONF"] = settings },
            Config = config,
        });
    }

    /// <summary>Starts a server, and returns its URL.</summary>
    /// <param name="suite">The server's only suite, which implies TLS 1.2.</param>
    private string Serve(X509Certificate2 certificate, X509Certificate2? issuer = null, TlsCipherSuite? suite = null)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(certificate, issuer is null ? [] : [issuer], offline: true),
            CipherSuitesPolicy = suite is { } only && !OperatingSystem.IsWindows() ? new CipherSuitesPolicy([only]) : null,
        };
        var listener = new TcpListener(IPAddress.Loopback, 0);
        _listeners.Add(listener);
        listener.Start();
        _ = AcceptAsync(listener, options);
        return $"https://{Name}:{((IPEndPoint)listener.LocalEndpoint).Port}/";
    }

    private async Task AcceptAsync(TcpListener listener, SslServerAuthenticationOptions options)
    {
        while (true)
        {
            try
            {
                using TcpClient client = await listener.AcceptTcpClientAsync();
                await using var stream = new SslStream(client.GetStream());
                await stream.AuthenticateAsServerAsync(options);
                byte[] request = new byte[4096];
                if (await stream.ReadAsync(request) > 0 && request.AsSpan().StartsWith("POST /watch"u8))
                    Interlocked.Increment(ref _watchRequests);
                await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            }
            catch (Exception ex) when (ex is IOException or AuthenticationException)
            {
                // The agent has rejected the server.
            }
            catch (Exception ex) when (ex is SocketException or ObjectDisposedException or InvalidOperationException)
            {
                return;
            }
        }
    }
}

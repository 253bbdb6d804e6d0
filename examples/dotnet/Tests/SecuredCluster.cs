using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul;
using Consul.Fast.Testing;

namespace Sample;

/// <summary>A server and a client agent with mutual TLS, encrypted gossip, and ACLs that deny by default.</summary>
public sealed class SecuredCluster : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly int _httpsPort = FindFreePort();

    public TestAgent Server { get; private set; } = null!;

    /// <summary>The agent that the services use.</summary>
    public TestAgent Client { get; private set; } = null!;

    /// <summary>Consul.NET, connected to the server with the management token.</summary>
    public ConsulClient Operator { get; private set; } = null!;

    public async Task StartAsync()
    {
        CreateCertificates();
        string gossipKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        Server = await TestAgent.StartAsync(new() { Persistent = true, EnableAcls = true, Config = Secure("server") });
        Operator = new ConsulClient(config => (config.Address, config.Token) = (Server.Address, Server.Token));
        TokenEntry agentToken = await CreateTokenAsync("""node "client" { policy = "write" } service_prefix "" { policy = "read" }""");
        Client = await TestAgent.StartAsync(new()
        {
            Persistent = true,
            Config = Secure("client") + $$"""
                node_name = "client"
                server = false
                bootstrap = false
                retry_join = ["{{Server.SerfEndPoint}}"]
                ports { https = {{_httpsPort}} }
                acl { enabled = true default_policy = "deny" tokens { agent = "{{agentToken.SecretID}}" } }
                """,
        });

        string Secure(string role) => $"""
            ca_file = "{GetPath("ca.pem")}"
            cert_file = "{GetPath($"{role}.pem")}"
            key_file = "{GetPath($"{role}.key")}"
            verify_incoming = true
            verify_outgoing = true
            verify_server_hostname = true
            encrypt = "{gossipKey}"

            """;
    }

    /// <summary>The environment in which a service reaches the client agent over HTTPS.</summary>
    public Dictionary<string, string> GetEnvironment(string service) => new()
    {
        ["CONSUL_HTTP_ADDR"] = $"https://127.0.0.1:{_httpsPort}",
        ["CONSUL_HTTP_TOKEN_FILE"] = GetPath($"{service}.token"),
        ["CONSUL_CACERT"] = GetPath("ca.pem"),
        ["CONSUL_CLIENT_CERT"] = GetPath("application.pem"),
        ["CONSUL_CLIENT_KEY"] = GetPath("application.key"),
        ["CONSUL_TLS_SERVER_NAME"] = "client.dc1.consul",
    };

    /// <summary>Creates a token with the permissions that a service needs, and writes it to the service's token file.</summary>
    public async Task<TokenEntry> IssueTokenAsync(string service)
    {
        TokenEntry token = await CreateTokenAsync($$"""
            service "{{service}}" { policy = "write" }
            service_prefix "" { policy = "read" }
            node_prefix "" { policy = "read" }
            key_prefix "config/{{service}}/" { policy = "read" }
            """);
        await File.WriteAllTextAsync(GetPath($"{service}.token"), token.SecretID);
        return token;
    }

    public void Dispose()
    {
        Operator?.Dispose();
        Client?.Dispose();
        Server?.Dispose();
        _folder.Delete(recursive: true);
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private async Task<TokenEntry> CreateTokenAsync(string rules)
    {
        PolicyEntry policy = (await Operator.Policy.Create(new PolicyEntry { Name = $"policy-{Guid.NewGuid()}", Rules = rules })).Response;
        return (await Operator.Token.Create(new TokenEntry { Policies = [policy] })).Response;
    }

    private void CreateCertificates()
    {
        (DateTimeOffset from, DateTimeOffset to) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(365));
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest("CN=Test CA", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 ca = caRequest.CreateSelfSigned(from, to);
        File.WriteAllText(GetPath("ca.pem"), ca.ExportCertificatePem());
        foreach (string role in new[] { "server", "client", "application" })
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName($"{role}.dc1.consul");
            var request = new CertificateRequest($"CN={role}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
            using X509Certificate2 certificate = request.Create(ca, from, to, RandomNumberGenerator.GetBytes(8));
            File.WriteAllText(GetPath($"{role}.pem"), certificate.ExportCertificatePem());
            File.WriteAllText(GetPath($"{role}.key"), key.ExportPkcs8PrivateKeyPem());
        }
    }

    private string GetPath(string name) => Path.Combine(_folder.FullName, name);
}

using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Pools;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

/// <summary>Tests what a restarted client takes from its data directory while no server is reachable.</summary>
public sealed class PersistedEnrollmentTests : IDisposable
{
    private const string ServersCa = "the CA that the servers sent";

    private readonly string _folder = Directory.CreateTempSubdirectory("enrollment").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", new[] { ServersCa })]
    [InlineData("ca_file = \"new-ca.pem\"", new string[0])]
    public async Task Persisted_cas_are_trusted_only_without_configured_cas(string setting, string[] trusted)
    {
        IssuedCert certificate = Persist("auto-encrypt");
        SignedResponse restored = (await RestoreAsync(setting))!;
        Assert.Equal((certificate.CertPem, certificate.PrivateKeyPem), (restored.IssuedCert.CertPem, restored.IssuedCert.PrivateKeyPem));
        Assert.Equal(trusted, restored.ManualCaRoots);
        Assert.Empty(restored.ConnectCaRoots.Roots);
        Assert.True(restored.VerifyServerHostname);
    }

    [Theory]
    [InlineData("node_name = \"renamed\"")]
    [InlineData("datacenter = \"dc2\"")]
    public async Task Certificate_of_another_identity_is_not_restored(string setting)
    {
        Persist("auto-encrypt");
        Assert.Null(await RestoreAsync(setting));
    }

    [Fact]
    public async Task Corrupt_certificate_file_is_treated_as_missing()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "auto-encrypt.json"), "{");
        Assert.Null(await RestoreAsync(""));
    }

    [Fact]
    public async Task Auto_config_also_joins_the_configured_servers()
    {
        Persist("auto-config");
        LoadedConfig loaded = Load("""
            verify_outgoing = true
            auto_config { enabled = true intro_token = "t" server_addresses = ["192.0.2.1", "192.0.2.2:8300", "[2001:db8::1]:8300", "provider=aws key=secret"] }
            """);
        var enrollment = new AutoConfigEnrollment(loaded.Config, _ => loaded, CloudFixture.Offline, TimeProvider.System, NullLogger.Instance);
        await enrollment.ConfigureAsync(CancellationToken.None);
        ConfigObject source = enrollment.Source;
        Assert.Equal(["192.0.2.1:9301", "192.0.2.2:9301", "[2001:db8::1]:9301"], ((List<object?>)source["retry_join"]!).Cast<string>());
        Assert.DoesNotContain("secret", await File.ReadAllTextAsync(Path.Combine(_folder, "auto-config-servers")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exec=/bin/true")]
    [InlineData("provider=digitalocean api_token=t")]
    [InlineData("{{ \"exec\\x3d/bin/true\" }}")]
    public async Task Auto_config_accepts_only_plain_join_addresses_from_the_servers(string entry)
    {
        Persist("auto-config", entry);
        LoadedConfig loaded = Load("""
            verify_outgoing = true
            auto_config { enabled = true intro_token = "t" server_addresses = ["provider=vsphere"] }
            """);
        var log = new LogLines();
        var enrollment = new AutoConfigEnrollment(loaded.Config, _ => loaded, CloudFixture.Offline, TimeProvider.System, log);
        await enrollment.ConfigureAsync(CancellationToken.None);
        Assert.Equal(["192.0.2.1:9301"], ((List<object?>)enrollment.Source["retry_join"]!).Cast<string>());
        Assert.Contains(log.Lines, static line => line.StartsWith("Warning: ignoring join addresses", StringComparison.Ordinal));
    }

    private Task<SignedResponse?> RestoreAsync(string setting) =>
        new AutoEncryptEnrollment(Load(setting).Config, static () => "", CloudFixture.Offline, TimeProvider.System, NullLogger.Instance).RestoreAsync();

    private LoadedConfig Load(string setting) => new ConfigSetup().Load($"-data-dir={_folder}", "-bind=127.0.0.1", $"-hcl={setting}");

    private IssuedCert Persist(string kind, params string[] moreJoinEntries)
    {
        using SigningKey key = SigningKey.Create();
        var certificate = new IssuedCert
        {
            CertPem = MeshCa.CreateRoot(key.Export(), "host", new SpiffeSigning(Guid.NewGuid().ToString()), 1, DateTimeOffset.UtcNow),
            PrivateKeyPem = key.Export(),
        };
        Assert.Null(new AutoConfigFile(_folder, kind).Write(new AutoConfigResponse
        {
            Config = new AutoConfigValues
            {
                NodeName = "host",
                Datacenter = "dc1",
                Gossip = new AutoConfigGossip { RetryJoinLan = ["192.0.2.1:9301", .. moreJoinEntries] },
                Tls = new AutoConfigTls { VerifyServerHostname = true },
            },
            Certificate = certificate,
            CaRoots = AutoConfigRoots.From(IndexedCARoots.None, 0),
            ExtraCaCertificates = [ServersCa],
        }));
        return certificate;
    }
}

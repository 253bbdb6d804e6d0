using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.Tls;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Pki;

public sealed class CaHistoryTests : IDisposable
{
    private readonly TestClusterCa _cluster = new();

    private CaHistory History => _cluster.Ca.History!;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Rotation_adds_the_new_CA_and_then_retires_the_old_one()
    {
        using var other = ClusterCa.Create(days: 1);
        X509Certificate2[] configured = [History.Newest, other.History!.Newest];
        Assert.Equal(CaHistory.FirstVersion, History.Version);
        _cluster.Ca.StartRotation(_cluster.Admin, days: 1);
        CaHistory rotating = CaHistory.Parse(History.ToPem(), "");
        Assert.Equal((2, 2), (rotating.Version, CaHistory.CountCas(rotating.Version)));
        Assert.Equal([rotating.Newest, .. configured], rotating.Apply(configured));
        _cluster.Ca.FinishRotation(_cluster.Admin);
        Assert.Equal((3, 2), (History.Version, CaHistory.CountCas(History.Version)));
        Assert.Equal([History.Newest, configured[1]], History.Apply(configured));

        // An agent that was deployed after the rotation must not start to trust the old CA.
        Assert.Equal([History.Newest], rotating.Apply([History.Newest]));
    }

    /// <summary>Only a CA's own key can name its successor, not the key of a certificate or an issuer that it has signed.</summary>
    [Theory]
    [InlineData("s1", "tls/issuer.pem")]
    [InlineData("c1", "tls/agent-key.pem")]
    public void Successor_that_another_key_endorsed_is_rejected(string host, string keyFile)
    {
        using SigningKey key = SigningKey.Read(File.ReadAllText(Path.Combine(_cluster.Root, "hosts", host, keyFile)));
        var validity = Validity.ForDays(DateTimeOffset.UtcNow, 1);
        IssuedCertificate created = SigningCa.Create("", validity, [], "");
        using var next = SigningCa.Read(created.Certificate, created.Key);
        using var endorser = SigningCa.Read(next.Certify(CertificateNaming.CreateIssuer(host), key.PublicKey, validity), key.Export());
        string forged = History.StartRotation(endorser, next).ToPem();
        Assert.Contains("not validly signed", Assert.Throws<CertificateException>(() => CaHistory.Parse(forged, "x")).Message);
    }

    [Fact]
    public void Damaged_history_is_rejected()
    {
        _cluster.Rotate();
        PemPart block = Assert.Single(PemPart.All(History.ToPem()));
        Gen.Select(Gen.Int[1, block.Data.Length - 1], Gen.Int[0, 8]).Holds((position, bit) =>
        {
            byte[] damaged = bit == 8 ? block.Data[..position] : [.. block.Data];
            if (bit < 8) damaged[position] ^= (byte)(1 << bit);
            Assert.Throws<CertificateException>(() => CaHistory.Parse(PemEncoding.WriteString(block.Label, damaged), "x"));
        });
    }

    [Theory]
    [InlineData("ca-history.pem", null, "ca-history.pem is missing")]
    [InlineData("consul-agent-ca-key.pem", "damaged", "consul-agent-ca-key.pem: no PEM-encoded data found")]
    public void Unusable_file_is_named(string name, string? content, string error)
    {
        if (content is null) File.Delete(Path.Combine(_cluster.Admin, name));
        else File.WriteAllText(Path.Combine(_cluster.Admin, name), content);
        Assert.Contains(error, Assert.Throws<CertificateException>(() => ClusterCa.Read(_cluster.Admin)).Message);
    }

    [Fact]
    public void Interrupted_rotation_is_completed_by_the_next_command()
    {
        string keyFile = Path.Combine(_cluster.Admin, "consul-agent-ca-key.pem");
        string historyFile = Path.Combine(_cluster.Admin, "ca-history.pem");
        (string oldKey, string oldHistory) = (File.ReadAllText(keyFile), File.ReadAllText(historyFile));
        _cluster.Ca.StartRotation(_cluster.Admin, days: 1);
        File.WriteAllText(Path.Combine(_cluster.Admin, "ca-update.pem"), File.ReadAllText(keyFile) + File.ReadAllText(historyFile));
        File.WriteAllText(keyFile, oldKey);
        File.WriteAllText(historyFile, oldHistory);

        using var resumed = ClusterCa.Read(_cluster.Admin);
        Assert.Equal(History.ToPem(), resumed.History!.ToPem());
        Assert.Equal(2, resumed.Trusted.Length);
        Assert.False(File.Exists(Path.Combine(_cluster.Admin, "ca-update.pem")));
    }
}

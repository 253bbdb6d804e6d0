using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Tests.Pki;

/// <summary>A client gets a certificate with the names that it already has, and never a server's identity.</summary>
public sealed class ClientRenewalRulesTests : IDisposable
{
    private readonly TestClusterCa _cluster = new();
    private readonly SigningKey _key = SigningKey.Create();

    public void Dispose()
    {
        _key.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public void Expired_certificate_of_a_retired_CA_is_renewed_with_its_names()
    {
        string pem = _cluster.Ca.CreateIssuer(TestClusterCa.Server.Name)
            .Certify(TestClusterCa.Client.CreateNaming(), _key.PublicKey, DateTimeOffset.UtcNow.AddMinutes(-30), TimeSpan.FromMinutes(1));
        X509Certificate2[] expired = CertificateChains.Parse(pem, "");
        _cluster.Rotate();
        _cluster.Rotate();
        X509Certificate2[] renewed = Issue(_cluster.Ca, Approve("c1", expired, _key), DateTimeOffset.UtcNow);
        (string[] names, IPAddress[] addresses) = CertificateNaming.ReadNames(renewed[0]);
        Assert.Equal(["client.dc1.consul", "c1", "localhost"], names);
        Assert.Equal([TestClusterCa.Client.Address, IPAddress.Loopback], addresses);
        Assert.False(CertificateChains.IsCa(renewed[0]));

        // A program that has only the previous CA accepts the certificate through the cross-signed CA.
        IReadOnlyList<X509Certificate2> cas = _cluster.Ca.History!.Cas;
        Assert.Equal((cas[2], cas[1]), (CertificateChains.FindCa(renewed, cas), CertificateChains.FindCa(renewed, [cas[1]])));
        Assert.Null(CertificateChains.FindCa(renewed, [cas[0]]));
    }

    [Theory]
    [InlineData("client.dc1.consul c1 server.dc1.consul", "10.0.0.9", "could identify a server")]
    [InlineData("client.dc1.consul c1 SERVER.dc2.Consul.", "10.0.0.9", "could identify a server")]
    [InlineData("client.dc1.consul c1 s9.server.dc1.consul", "10.0.0.9", "could identify a server")]
    [InlineData("client.dc1.consul c1 *.dc1.consul", "10.0.0.9", "could identify a server")]
    [InlineData("client.dc1.consul c1 s1", "10.0.0.9", "could identify a server")]
    [InlineData("client.dc1.consul c1", "10.0.0.1", "belongs to a server")]
    [InlineData("client.dc1.consul c1", "::ffff:10.0.0.1", "belongs to a server")]
    [InlineData("client.dc1.consul c2", "10.0.0.9", "lacks the name \"c1\"")]
    [InlineData("client.dc2.consul c1", "10.0.0.9", "lacks the name \"client.dc1.consul\"")]
    public void Certificate_with_another_identity_is_rejected(string names, string address, string error)
    {
        var naming = CertificateNaming.CreateAgent("client.dc1.consul", names.Split(' '), [IPAddress.Parse(address)]);
        AssertRejected(error, Issue(_cluster.Ca, naming, DateTimeOffset.UtcNow), _key);
    }

    [Fact]
    public void Certificate_without_its_key_is_rejected() =>
        AssertRejected("not signed with the key", _cluster.ReadChain(TestClusterCa.Client), _key);

    [Fact]
    public void Certificate_of_another_cluster_is_rejected()
    {
        using var other = ClusterCa.Create(days: 1);
        AssertRejected("not issued by this cluster's CA", Issue(other, TestClusterCa.Client.CreateNaming(), DateTimeOffset.UtcNow), _key);
    }

    [Fact]
    public void Issuer_is_rejected()
    {
        string pem = File.ReadAllText(_cluster.GetPath(TestClusterCa.Server, "tls/issuer.pem"));
        using SigningKey key = SigningKey.Read(pem);
        AssertRejected("a CA certificate", CertificateChains.Parse(pem, ""), key);
    }

    private X509Certificate2[] Issue(ClusterCa ca, CertificateNaming naming, DateTimeOffset now) =>
        CertificateChains.Parse(ca.CreateIssuer(TestClusterCa.Server.Name).Certify(naming, _key.PublicKey, now, TimeSpan.FromDays(90)), "");

    private CertificateNaming Approve(string node, X509Certificate2[] chain, SigningKey signer)
    {
        var rules = new ClientRenewalRules(_cluster.Ca.History!, "dc1", "consul", [("s1", TestClusterCa.Server.Address)]);
        byte[] newKey = _key.PublicKey.ExportSubjectPublicKeyInfo();
        return rules.Approve(node, chain, newKey, ClientRenewalRules.CreateProof(signer, newKey)).Naming;
    }

    private void AssertRejected(string error, X509Certificate2[] chain, SigningKey signer) =>
        Assert.Contains(error, Assert.Throws<CertificateException>(() => Approve("c1", chain, signer)).Message);
}

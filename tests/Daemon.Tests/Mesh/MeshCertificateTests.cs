using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Checks that certificates have the same contents as Consul's and that their chains verify.</summary>
public sealed class MeshCertificateTests
{
    private const string Cluster = "fddcc9fa-2a7b-a69c-64d5-28dbec8dc0ca";

    private static readonly SpiffeSigning Signing = new(Cluster);
    private static readonly DateTimeOffset Now = new(2026, 12, 18, 15, 14, 30, TimeSpan.Zero);
    private static readonly Dictionary<string, string> Recorded = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh/certificates.txt"))
        .Split("=== ", StringSplitOptions.RemoveEmptyEntries).ToDictionary(static part => part[..part.IndexOf('\n')], static part => part[(part.IndexOf('\n') + 1)..]);

    [Fact]
    public void Root_and_leaf_match_the_recorded_certificates()
    {
        (string root, MeshCa ca, _) = NewRoot(serial: 7);
        AssertAlike("root of a primary, provider consul", root);
        string leaf = ca.SignLeaf(CreateRequest(new SpiffeService("unknown.consul", "dc1", "web")), new SpiffeService(Signing.Host, "dc1", "web"), 8, TimeSpan.FromHours(72), Now);
        AssertAlike("leaf of service web", leaf);
        using X509Certificate2 certificate = CertificateText.Read(leaf);
        Assert.Equal(("CN=web.svc.default.fddcc9fa.consul", "08"), (certificate.Subject, CertificateText.SerialNumber(certificate)));
        Assert.Equal(Now.UtcDateTime.AddMinutes(-1), certificate.NotBefore.ToUniversalTime());
        Assert.Equal(TimeSpan.FromHours(72), certificate.NotAfter - certificate.NotBefore);
    }

    [Fact]
    public void Root_record_is_derived_from_its_certificate()
    {
        var root = RootRecord.Create(Recorded["root of a primary, provider consul"], "consul", Cluster);
        Assert.Equal("1e:29:b6:21:c5:59:a0:7a:07:61:80:23:51:0c:d4:2b:5f:ce:db:df", root.Id);
        Assert.Equal(("Consul CA Primary Cert", 7UL, "ec", 256L, true), (root.Name, root.SerialNumber, root.PrivateKeyType, root.PrivateKeyBits, root.Active));
        Assert.Equal("af:a5:1c:bf:4e:bf:7e:a1:88:25:71:ea:f0:8f:a9:50:ed:db:24:82:b1:ca:2b:b9:e0:f9:7a:16:86:4e:1e:bf", root.SigningKeyId);
        Assert.Equal(("2026-12-18T15:13:40Z", "2036-12-18T15:13:40Z"), (root.NotBefore.ToString(), root.NotAfter.ToString()));
    }

    [Fact]
    public void Authority_key_id_of_a_recorded_leaf_names_its_root()
    {
        string root = Recorded["root of a primary, provider consul"];
        Assert.Equal(RootRecord.SigningKeyId(root), CertificateDer.Read(Recorded["leaf of service web"] + root).AuthorityKeyId);
    }

    [Fact]
    public void Authority_key_id_is_empty_without_extensions_and_an_error_in_a_cut_certificate()
    {
        using SigningKey key = SigningKey.Create();
        var request = new CertificateRequest(MeshCa.GetName("a"), key.PublicKey, HashAlgorithmName.SHA256);
        using X509Certificate2 plain = request.Create(request.SubjectName, key.Generator, Now, Now.AddDays(1), [1]);
        Assert.Equal("", CertificateDer.Read(plain.ExportCertificatePem()).AuthorityKeyId);
        for (int length = 0; length < plain.RawData.Length; length++)
        {
            string cut = PemEncoding.WriteString("CERTIFICATE", plain.RawData.AsSpan(0, length));
            Assert.Throws<CertificateException>(() => CertificateDer.Read(cut));
        }
    }

    [Fact]
    public void Intermediate_signs_for_its_datacenter()
    {
        (string root, MeshCa ca, _) = NewRoot(7);
        using SigningKey key = SigningKey.Create();
        var request = SigningRequest.Read(SigningRequest.CreateForCa("sec-yzvdwic.consul.ca.fddcc9fa.consul", Signing, key));
        string intermediate = ca.SignIntermediate(request, 8, TimeSpan.FromDays(365), Now);
        AssertAlike("intermediate of a secondary datacenter (IntermediateCerts)", intermediate, sameNames: false);
        Assert.Null(IntermediateCheck.Validate(intermediate, root, Signing, Now));
        Assert.StartsWith("could not verify intermediate cert against root: ", IntermediateCheck.Validate(intermediate, NewRoot(9).Root, Signing, Now), StringComparison.Ordinal);
        Assert.Equal(
            "intermediate is not a CA certificate", IntermediateCheck.Validate(Recorded["leaf of service web"], root, Signing, Now));
        Assert.StartsWith("incoming cert URI ", IntermediateCheck.Validate(intermediate, root, new SpiffeSigning("x"), Now), StringComparison.Ordinal);
        var id = new SpiffeService(Signing.Host, "dc2", "web");
        string leaf = MeshCa.Read(intermediate, key.Export()).SignLeaf(CreateRequest(id), id, 3, TimeSpan.FromHours(1), Now);
        Assert.True(Holds(leaf, [root], [intermediate]));
        Assert.False(Holds(leaf, [root], []));
    }

    [Fact]
    public void Old_root_cross_signs_a_new_root()
    {
        (string oldRoot, MeshCa old, _) = NewRoot(7);
        (string newRoot, MeshCa next, _) = NewRoot(18);
        using X509Certificate2 certificate = CertificateText.Read(newRoot);
        string crossed = old.CrossSign(certificate, 19, Now);
        AssertAlike("the same root, cross-signed by the one before (IntermediateCerts)", crossed);
        var id = new SpiffeService(Signing.Host, "dc1", "web");
        string leaf = next.SignLeaf(CreateRequest(id), id, 20, TimeSpan.FromHours(1), Now);
        Assert.True(Holds(leaf, [newRoot], [crossed]));
        Assert.True(Holds(leaf, [oldRoot], [crossed]));
        Assert.False(Holds(leaf, [oldRoot], []));
    }

    [Theory]
    [InlineData("ec", 224)]
    [InlineData("ec", 384)]
    [InlineData("ec", 521)]
    [InlineData("rsa", 2048)]
    public void Other_key_types_can_sign(string type, int bits)
    {
        (string root, MeshCa ca, _) = NewRoot(1, type, bits);
        var record = RootRecord.Create(root, "consul", Cluster);
        Assert.Equal((type, bits), (record.PrivateKeyType, record.PrivateKeyBits));
        var id = new SpiffeAgent(Signing.Host, "dc1", "n1");
        Assert.True(Holds(ca.SignLeaf(CreateRequest(id), id, 2, TimeSpan.FromHours(1), Now), [root], []));
    }

    [Fact]
    public void Csr_sans_are_copied_into_the_certificate()
    {
        (_, MeshCa ca, _) = NewRoot(1);
        using SigningKey key = SigningKey.Create();
        var id = new SpiffeAgent(Signing.Host, "dc1", "n1");
        SigningRequest request = SigningRequest.Read(SigningRequest.Create(id, key, ["localhost"], [IPAddress.Loopback, IPAddress.IPv6Loopback]));
        using X509Certificate2 certificate = CertificateText.Read(ca.SignLeaf(request, id, 2, TimeSpan.FromHours(1), Now));
        SubjectNames names = SubjectNames.From(certificate.Extensions);
        Assert.Equal(["localhost"], names.DnsNames);
        Assert.Equal([IPAddress.Loopback, IPAddress.IPv6Loopback], names.Addresses);
        Assert.Equal([id.ToString()], names.Uris);
    }

    [Theory]
    [InlineData("", "no PEM-encoded data found")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "first PEM-block should be CERTIFICATE REQUEST type")]
    [InlineData("-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n", "x509: malformed certificate request: ")]
    public void Malformed_csr_is_rejected(string text, string expected) =>
        Assert.StartsWith(expected, Assert.Throws<CertificateException>(() => SigningRequest.Read(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Csr_with_an_invalid_signature_is_rejected()
    {
        using SigningKey key = SigningKey.Create();
        string[] lines = SigningRequest.Create(new SpiffeAgent("x.consul", "dc1", "n1"), key).Split('\n');
        byte[] signed = Convert.FromBase64String(string.Concat(lines[1..^2]));
        signed[^5] ^= 1;
        Assert.Throws<CertificateException>(() => SigningRequest.Read($"{lines[0]}\n{Convert.ToBase64String(signed)}\n{lines[^2]}\n"));
    }

    [Fact]
    public void Errors_do_not_leak_keys()
    {
        const string Secret = "MHcCAQEEIAnotherSecretThatNobodyMaySee";
        CertificateException ex = Assert.Throws<CertificateException>(() => MeshCa.CreateRoot(Secret, "x", Signing, 1, Now));
        Assert.Equal("error parsing private key: no PEM-encoded data found", ex.Message);
    }

    private static (string Root, MeshCa Ca, string Key) NewRoot(ulong serial, string type = "ec", int bits = 256)
    {
        using SigningKey key = SigningKey.Create(type, bits);
        string pem = key.Export();
        string root = MeshCa.CreateRoot(pem, CommonNames.ForCa("consul", "7egjrjs", Cluster, isPrimary: true), Signing, serial, Now);
        return (root, MeshCa.Read(root, pem), pem);
    }

    private static SigningRequest CreateRequest(SpiffeId id)
    {
        using SigningKey key = SigningKey.Create();
        return SigningRequest.Read(SigningRequest.Create(id, key));
    }

    private static bool Holds(string leaf, string[] roots, string[] others)
    {
        var trusted = new X509Certificate2Collection();
        foreach (string root in roots) trusted.Add(CertificateText.Read(root));
        using var chain = new X509Chain { ChainPolicy = ChainPolicies.Create(trusted) };
        foreach (string other in others) chain.ChainPolicy.ExtraStore.Add(CertificateText.Read(other));
        chain.ChainPolicy.VerificationTime = Now.LocalDateTime;
        return chain.Build(CertificateText.Read(leaf));
    }

    /// <summary>Asserts that both certificates have the same extensions in the same order, byte for byte except for key IDs.</summary>
    private static void AssertAlike(string recorded, string made, bool sameNames = true)
    {
        Assert.Equal(Shape(Recorded[recorded], sameNames), Shape(made, sameNames));
        using X509Certificate2 ours = CertificateText.Read(made);
        using X509Certificate2 theirs = CertificateText.Read(Recorded[recorded]);
        Assert.Equal(theirs.SignatureAlgorithm.Value, ours.SignatureAlgorithm.Value);
        // The subject's string type must match too: PrintableString.
        Assert.Equal(theirs.SubjectName.RawData[..13], ours.SubjectName.RawData[..13]);
    }

    private static List<string> Shape(string pem, bool sameNames)
    {
        using X509Certificate2 certificate = CertificateText.Read(pem);
        return [.. certificate.Extensions.Select(extension => $"{extension.Oid!.Value} {extension.Critical} {Body(extension, sameNames)}")];
    }

    private static string Body(X509Extension extension, bool sameNames) => extension.Oid!.Value switch
    {
        "2.5.29.14" or "2.5.29.35" => Convert.ToHexString(extension.RawData.AsSpan(0, extension.RawData.Length - 32)),
        "2.5.29.17" when !sameNames => $"{extension.RawData.Length}",
        _ => Convert.ToHexString(extension.RawData),
    };
}

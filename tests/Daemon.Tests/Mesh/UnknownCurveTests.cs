using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Login.Jwt;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Mesh;

public sealed class UnknownCurveTests
{
    [Fact]
    public void Key_of_an_unknown_curve_is_rejected_like_any_invalid_key()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        string privateKey = ChangeCurve("EC PRIVATE KEY", key.ExportECPrivateKey());

        Assert.Null(PemKeys.Read(ChangeCurve("PUBLIC KEY", key.ExportSubjectPublicKeyInfo())));
        Assert.Throws<CertificateException>(() => SigningKey.Read(privateKey));
        Assert.Contains(
            "PrivateKey is not the unencrypted private key of Certificate",
            ConfigEntryRules.Check(new InlineCertificateConfigEntry { Name = "a", Certificate = certificate.ExportCertificatePem(), PrivateKey = privateKey }),
            StringComparison.Ordinal);
    }

    private static string ChangeCurve(string label, byte[] encoded)
    {
        byte[] curveOid = [0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7];
        encoded[encoded.AsSpan().IndexOf(curveOid) + curveOid.Length - 1] = 99;
        return PemEncoding.WriteString(label, encoded);
    }
}

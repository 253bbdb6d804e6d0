using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Builds a CA root record from its certificate.</summary>
internal static class RootRecord
{
    /// <param name="provider">The name of the CA provider.</param>
    /// <exception cref="CertificateException">The certificate cannot be parsed.</exception>
    public static CARoot Create(string pem, string provider, string clusterId)
    {
        using X509Certificate2 certificate = CertificateText.Read(pem);
        (string type, int bits) = GetKey(certificate);
        ulong serial = 0;
        foreach (byte part in certificate.SerialNumberBytes.Span) serial = (serial << 8) | part;
        return new CARoot
        {
            Id = CertificateText.Fingerprint(certificate),
            Name = $"{char.ToUpperInvariant(provider[0])}{provider[1..]} CA Primary Cert",
            SerialNumber = serial,
            SigningKeyId = CertificateText.Hex(CertificateText.KeyId(certificate).Span),
            ExternalTrustDomain = clusterId,
            NotBefore = GoTime.From(certificate.NotBefore.ToUniversalTime()),
            NotAfter = GoTime.From(certificate.NotAfter.ToUniversalTime()),
            RootCert = PemText.Normalize(pem),
            PrivateKeyType = type,
            PrivateKeyBits = bits,
            Active = true,
        };
    }

    /// <summary>Returns a copy of the root with the local datacenter's signing intermediate appended.</summary>
    /// <exception cref="CertificateException">The certificate cannot be parsed.</exception>
    public static CARoot WithIntermediate(CARoot root, string pem) => root with
    {
        IntermediateCerts = [.. root.IntermediateCerts ?? [], pem],
        SigningKeyId = SigningKeyId(pem),
    };

    /// <summary>Returns the listed intermediate that signs leaf certificates, or null if the root signs them or none is listed.</summary>
    /// <exception cref="CertificateException">A certificate cannot be parsed.</exception>
    public static string? FindIntermediate(CARoot root) => root.SigningKeyId == SigningKeyId(root.RootCert)
        ? null : root.IntermediateCerts?.LastOrDefault(pem => SigningKeyId(pem) == root.SigningKeyId);

    /// <summary>Returns the root without its expired intermediates, or the same instance if it has none.</summary>
    /// <exception cref="CertificateException">A certificate cannot be parsed.</exception>
    public static CARoot WithoutExpired(CARoot root, DateTimeOffset now)
    {
        IReadOnlyList<string> listed = root.IntermediateCerts ?? [];
        string[] valid = [.. listed.Where(pem => CertificateText.ReadValidity(pem).End > now)];
        return valid.Length == listed.Count ? root : root with { IntermediateCerts = valid.Length > 0 ? valid : null };
    }

    /// <exception cref="CertificateException">The certificate cannot be parsed.</exception>
    public static string SigningKeyId(string pem)
    {
        using X509Certificate2 certificate = CertificateText.Read(pem);
        return CertificateText.Hex(CertificateText.KeyId(certificate).Span);
    }

    private static (string Type, int Bits) GetKey(X509Certificate2 certificate)
    {
        using ECDsa? elliptic = certificate.GetECDsaPublicKey();
        if (elliptic is not null) return ("ec", elliptic.KeySize);
        using RSA? rsa = certificate.GetRSAPublicKey();
        return rsa is not null
            ? ("rsa", rsa.KeySize) : throw new CertificateException("error extracting root key info: unsupported key type");
    }
}

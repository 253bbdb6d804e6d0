using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>PEM encoding of certificates, and the IDs that Consul derives from them.</summary>
internal static class CertificateText
{
    public const string NoPem = "no PEM-encoded data found";

    /// <summary>Parses the first certificate in a PEM string.</summary>
    /// <exception cref="CertificateException">The string does not start with a valid certificate.</exception>
    public static X509Certificate2 Read(string pem)
    {
        Expect(pem, "CERTIFICATE");
        try
        {
            return X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException ex)
        {
            throw new CertificateException("x509: malformed certificate: " + ex.Message);
        }
    }

    /// <exception cref="CertificateException">The first PEM block is missing or has a different label.</exception>
    public static void Expect(string pem, string label)
    {
        if (!PemEncoding.TryFind(pem, out PemFields first)) throw new CertificateException(NoPem);
        if (!pem.AsSpan()[first.Label].SequenceEqual(label)) throw new CertificateException($"first PEM-block should be {label} type");
    }

    /// <summary>Encodes a certificate as PEM with a trailing newline, so that certificates can be concatenated into a chain.</summary>
    public static string Write(X509Certificate2 certificate) => certificate.ExportCertificatePem() + "\n";

    /// <summary>Returns only the first certificate of a PEM bundle.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static string First(string bundle)
    {
        using X509Certificate2 certificate = Read(bundle);
        return Write(certificate);
    }

    /// <inheritdoc cref="Read" path="/exception"/>
    public static (DateTimeOffset Start, DateTimeOffset End) ReadValidity(string pem)
    {
        using X509Certificate2 certificate = Read(pem);
        return (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
    }

    /// <summary>Returns the expiry of the first certificate among any PEM blocks, or null if there is no readable one.</summary>
    public static DateTimeOffset? FindExpiry(string pem)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return certificate.NotAfter.ToUniversalTime();
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>Returns the certificate's fingerprint, which is used as the ID of a CA root.</summary>
    public static string Fingerprint(X509Certificate2 certificate) => Hex(certificate.GetCertHash());

    public static string SerialNumber(X509Certificate2 certificate) => Hex(certificate.SerialNumberBytes.Span.TrimStart((byte)0));

    /// <summary>Returns the certificate's subject key identifier.</summary>
    public static ReadOnlyMemory<byte> KeyId(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes ?? default;

    /// <summary>Computes a key ID the way Consul does.</summary>
    public static byte[] KeyId(PublicKey key) => SHA256.HashData(key.ExportSubjectPublicKeyInfo());

    /// <summary>Formats bytes as colon-separated lowercase hex.</summary>
    public static string Hex(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return "";
        return string.Create((bytes.Length * 3) - 1, bytes, static (text, bytes) =>
        {
            for (int i = 0; i < bytes.Length; i++)
            {
                if (i > 0) text[(i * 3) - 1] = ':';
                text[i * 3] = HexDigit(bytes[i] >> 4);
                text[(i * 3) + 1] = HexDigit(bytes[i] & 15);
            }
        });
    }

    private static char HexDigit(int value) => (char)(value < 10 ? '0' + value : 'a' + value - 10);
}

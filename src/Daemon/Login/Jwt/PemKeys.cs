using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>Parses public keys from PEM, given either directly or in certificates.</summary>
internal static class PemKeys
{
    private const string RsaKey = "1.2.840.113549.1.1.1";
    private const string EcKey = "1.2.840.10045.2.1";
    private const string Ed25519Key = "1.3.101.112";

    /// <summary>Returns the key in the first PEM block, or null if there is no usable key.</summary>
    public static VerificationKey? Read(string text)
    {
        if (!PemEncoding.TryFind(text, out PemFields fields)) return null;
        byte[] data = Convert.FromBase64String(text[fields.Base64Data]);
        try
        {
            return Read(text[fields.Label] == "CERTIFICATE" ? GetKey(data) : PublicKey.CreateFromSubjectPublicKeyInfo(data, out _));
        }
        catch (Exception ex) when (PemText.IsKeyError(ex))
        {
            return null;
        }
    }

    /// <summary>Returns the certificates in the PEM text. The result is empty if there are none or any is malformed.</summary>
    public static X509Certificate2Collection Certificates(string text)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(text);
        }
        catch (CryptographicException)
        {
            certificates.Clear();
        }

        return certificates;
    }

    private static PublicKey GetKey(byte[] certificate)
    {
        using X509Certificate2 read = X509CertificateLoader.LoadCertificate(certificate);
        return PublicKey.CreateFromSubjectPublicKeyInfo(read.PublicKey.ExportSubjectPublicKeyInfo(), out _);
    }

    private static VerificationKey? Read(PublicKey key)
    {
        switch (key.Oid.Value)
        {
            case RsaKey:
                using (RSA? rsa = key.GetRSAPublicKey())
                    return rsa is null ? null : new RsaVerificationKey(rsa.ExportParameters(includePrivateParameters: false));
            case EcKey:
                using (ECDsa? ecdsa = key.GetECDsaPublicKey())
                    return ecdsa is null ? null : new EcdsaVerificationKey(ecdsa.ExportParameters(includePrivateParameters: false));
            case Ed25519Key when key.EncodedKeyValue.RawData is { Length: Ed25519VerificationKey.Bytes } raw:
                return new Ed25519VerificationKey(raw);
            default:
                return null;
        }
    }
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Validates <c>inline-certificate</c> entries. Errors never quote the entry, which holds a private key.</summary>
internal static class InlineCertificateRules
{
    private const int RsaBitsMin = 2048;

    public static string? Check(InlineCertificateConfigEntry entry)
    {
        if (!PemEncoding.TryFind(entry.PrivateKey, out _)) return "PrivateKey is not in PEM format";
        string problem = "Certificate is not a certificate in PEM format";
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(entry.Certificate);
            using RSA? rsa = certificate.GetRSAPublicKey();
            using ECDsa? ecdsa = certificate.GetECDsaPublicKey();
            if (rsa is { KeySize: < RsaBitsMin }) return $"PrivateKey must have at least {RsaBitsMin} bits, not {rsa.KeySize}";

            // .NET cannot load other key types, such as Ed25519, which gateways can use.
            if (rsa is null && ecdsa is null) return null;
            problem = "PrivateKey is not the unencrypted private key of Certificate";
            X509Certificate2.CreateFromPem(entry.Certificate, entry.PrivateKey).Dispose();
            return null;
        }
        catch (Exception ex) when (PemText.IsKeyError(ex))
        {
            return problem;
        }
    }
}

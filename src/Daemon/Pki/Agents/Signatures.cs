using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>Signs data with the key of a certificate. A signature includes its purpose, so it is valid for no other purpose.</summary>
internal static class Signatures
{
    public static byte[] Sign(SigningKey key, string purpose, ReadOnlySpan<byte> data) =>
        key.Generator.SignData(AddPurpose(purpose, data), HashAlgorithmName.SHA256);

    public static bool Verify(X509Certificate2 signer, string purpose, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        byte[] message = AddPurpose(purpose, data);
        try
        {
            using ECDsa? elliptic = signer.GetECDsaPublicKey();
            if (elliptic is not null)
                return elliptic.VerifyData(message, signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);
            using RSA? rsa = signer.GetRSAPublicKey();
            return rsa is not null && rsa.VerifyData(message, signature, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        }
        catch (CryptographicException)
        {
            // The signer's public key is malformed.
            return false;
        }
    }

    private static byte[] AddPurpose(string purpose, ReadOnlySpan<byte> data) =>
        [.. Encoding.ASCII.GetBytes($"consul-fast {purpose}\0"), .. data];
}

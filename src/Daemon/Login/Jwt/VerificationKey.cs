using System.Security.Cryptography;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>
/// A public key that verifies token signatures. It accepts only the algorithms of its own key type, so that a token cannot cause a public
/// key to be used as an HMAC secret. A key is loaded once, because that takes longer than a verification. Thread safe.
/// </summary>
internal abstract class VerificationKey
{
    private readonly Lock _gate = new();

    /// <summary>The key ID that tokens refer to, or empty if there is none.</summary>
    public string Id { get; init; } = "";

    public bool Verifies(SignedToken token)
    {
        if (token.HasExtensions) return false;
        try
        {
            lock (_gate) return Check(token);
        }
        catch (CryptographicException)
        {
            // Treat a malformed signature as invalid.
            return false;
        }
    }

    protected abstract bool Check(SignedToken token);
}

internal sealed class RsaVerificationKey(RSAParameters key) : VerificationKey
{
    private readonly Lazy<RSA> _rsa = new(() => RSA.Create(key));

    protected override bool Check(SignedToken token)
    {
        (HashAlgorithmName Hash, RSASignaturePadding Padding)? algorithm = token.Algorithm switch
        {
            "RS256" => (HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1),
            "RS384" => (HashAlgorithmName.SHA384, RSASignaturePadding.Pkcs1),
            "RS512" => (HashAlgorithmName.SHA512, RSASignaturePadding.Pkcs1),
            "PS256" => (HashAlgorithmName.SHA256, RSASignaturePadding.Pss),
            "PS384" => (HashAlgorithmName.SHA384, RSASignaturePadding.Pss),
            "PS512" => (HashAlgorithmName.SHA512, RSASignaturePadding.Pss),
            _ => null,
        };
        return algorithm is { } known && _rsa.Value.VerifyData(token.Signed, token.Signature, known.Hash, known.Padding);
    }
}

/// <param name="key">A key on the P-256, P-384 or P-521 curve.</param>
internal sealed class EcdsaVerificationKey(ECParameters key) : VerificationKey
{
    private readonly Lazy<ECDsa> _ecdsa = new(() => ECDsa.Create(key));

    protected override bool Check(SignedToken token)
    {
        (HashAlgorithmName Hash, int Bits) algorithm = token.Algorithm switch
        {
            "ES256" => (HashAlgorithmName.SHA256, 256),
            "ES384" => (HashAlgorithmName.SHA384, 384),
            "ES512" => (HashAlgorithmName.SHA512, 521),
            _ => default,
        };
        return _ecdsa.Value.KeySize == algorithm.Bits && _ecdsa.Value.VerifyData(
            token.Signed, token.Signature, algorithm.Hash, DSASignatureFormat.IeeeP1363FixedFieldConcatenation);
    }
}

/// <summary>An Ed25519 public key. .NET has no built-in support for this key type.</summary>
/// <param name="key">The 32-byte public key.</param>
internal sealed class Ed25519VerificationKey(byte[] key) : VerificationKey
{
    public const int Bytes = 32;

    protected override bool Check(SignedToken token) =>
        token.Algorithm == "EdDSA" && token.Signature.Length == Ed25519.SignatureSize
        && Ed25519.Verify(token.Signature, 0, key, 0, token.Signed, 0, token.Signed.Length);
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Pki;

/// <summary>A private key in any format that Consul uses: ECDSA or RSA, encoded as PKCS#8 or in the algorithm's own format.</summary>
internal sealed class SigningKey : IDisposable
{
    private readonly ECDsa? _elliptic;
    private readonly RSA? _rsa;

    private SigningKey(ECDsa? elliptic, RSA? rsa)
    {
        _elliptic = elliptic;
        _rsa = rsa;
    }

    /// <summary>Signs certificates.</summary>
    public X509SignatureGenerator Generator => _elliptic is not null
        ? X509SignatureGenerator.CreateForECDsa(_elliptic) : X509SignatureGenerator.CreateForRSA(_rsa!, RSASignaturePadding.Pkcs1);

    public PublicKey PublicKey => Generator.PublicKey;

    /// <summary>Generates a key of Consul's default type, ECDSA P-256.</summary>
    public static SigningKey Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256), null);

    /// <param name="type"><c>ec</c> or <c>rsa</c>.</param>
    /// <param name="bits">The key size, which selects the curve for <c>ec</c>.</param>
    public static SigningKey Create(string type, int bits) => type == "rsa" ? new(null, RSA.Create(bits)) : new(ECDsa.Create(bits switch
    {
        224 => ECCurve.CreateFromValue("1.3.132.0.33"),
        384 => ECCurve.NamedCurves.nistP384,
        521 => ECCurve.NamedCurves.nistP521,
        _ => ECCurve.NamedCurves.nistP256,
    }), null);

    /// <exception cref="CertificateException">The PEM string contains no supported key.</exception>
    public static SigningKey Read(string pem)
    {
        if (!PemEncoding.TryFind(pem, out PemFields first)) throw new CertificateException("no PEM-encoded data found");
        if (pem.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            throw new CertificateException("the key is encrypted; write it without a passphrase");
        }

        var elliptic = ECDsa.Create();
        if (TryImport(elliptic, pem)) return new SigningKey(elliptic, null);
        elliptic.Dispose();
        var rsa = RSA.Create();
        if (TryImport(rsa, pem)) return new SigningKey(null, rsa);
        rsa.Dispose();
        string label = pem[first.Label];
        throw new CertificateException(label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)
            ? "the key is neither an ECDSA nor an RSA key that can be read" : $"unknown PEM block type for signing key: {label}");
    }

    /// <summary>Like <see cref="Read(string)"/>, and names the source of the text in the error.</summary>
    public static SigningKey Read(string pem, string source)
    {
        try
        {
            return Read(pem);
        }
        catch (CertificateException ex)
        {
            throw new CertificateException($"cannot read the private key in {source}: {ex.Message}");
        }
    }

    /// <summary>Encodes the key as PEM, in the format that Consul writes.</summary>
    public string Export() => (_elliptic?.ExportECPrivateKeyPem() ?? _rsa!.ExportRSAPrivateKeyPem()) + "\n";

    /// <summary>Returns whether the key matches the certificate's public key.</summary>
    public bool BelongsTo(X509Certificate2 certificate) =>
        PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(certificate.PublicKey.ExportSubjectPublicKeyInfo());

    public void Dispose()
    {
        _elliptic?.Dispose();
        _rsa?.Dispose();
    }

    private static bool TryImport(AsymmetricAlgorithm key, string pem)
    {
        try
        {
            key.ImportFromPem(pem);
            return true;
        }
        catch (Exception other) when (PemText.IsKeyError(other))
        {
            return false;
        }
    }
}

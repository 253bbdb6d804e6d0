using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>
/// A signing certificate and its private key: either a root or a datacenter's intermediate. Issued certificates have the same fields as
/// Consul's, in the same order. Thread safe.
/// </summary>
internal sealed class MeshCa
{
    /// <summary>Certificates are backdated by this much to allow for clock drift.</summary>
    public static readonly TimeSpan Drift = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The lifetime of a new root's cross-signed certificate. It outlasts the leaf certificates issued under the old root.
    /// </summary>
    public static readonly TimeSpan CrossSignedLifetime = TimeSpan.FromDays(7);

    private const int RootYears = 10;

    private static readonly X509Extension s_leafUsage = new X509KeyUsageExtension(
        X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment | X509KeyUsageFlags.DataEncipherment
            | X509KeyUsageFlags.KeyAgreement,
        critical: true);

    private static readonly X509Extension s_leafPurposes = new X509EnhancedKeyUsageExtension(
        [new Oid("1.3.6.1.5.5.7.3.2"), new Oid("1.3.6.1.5.5.7.3.1")], critical: false);

    private static readonly X509Extension s_leafConstraints = new X509BasicConstraintsExtension(false, false, 0, critical: true);

    private static readonly X509Extension s_caUsage = new X509KeyUsageExtension(
        X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true);

    private static readonly X509Extension s_rootConstraints = new X509BasicConstraintsExtension(true, false, 0, critical: true);

    private static readonly X509Extension s_intermediateConstraints = new X509BasicConstraintsExtension(true, true, 0, critical: true);

    private readonly Lock _gate = new();
    private readonly X500DistinguishedName _name;
    private readonly X509SignatureGenerator _generator;
    private readonly X509Extension _keyId;

    private MeshCa(X509Certificate2 certificate, SigningKey key)
    {
        _name = certificate.SubjectName;
        _generator = key.Generator;
        ReadOnlyMemory<byte> id = CertificateText.KeyId(certificate);
        _keyId = GetKeyId(id.IsEmpty ? CertificateText.KeyId(key.PublicKey) : id.Span);
    }

    /// <exception cref="CertificateException">The arguments are not a valid certificate and its private key.</exception>
    public static MeshCa Read(string certificatePem, string keyPem)
    {
        SigningKey key = ReadKey(keyPem);
        using X509Certificate2 certificate = ReadCertificate(certificatePem);
        return key.BelongsTo(certificate)
            ? new MeshCa(certificate, key) : throw new CertificateException("the private key does not belong to the CA cert");
    }

    /// <summary>Creates a self-signed root certificate.</summary>
    /// <exception cref="CertificateException">The key cannot be parsed.</exception>
    public static string CreateRoot(
        string keyPem, string commonName, SpiffeSigning id, ulong serial, DateTimeOffset now, TimeSpan lifetime = default)
    {
        using SigningKey key = ReadKey(keyPem);
        byte[] keyId = CertificateText.KeyId(key.PublicKey);
        X500DistinguishedName name = GetName(commonName);
        X509Extension[] extensions =
        [
            s_caUsage, s_rootConstraints, new X509SubjectKeyIdentifierExtension(keyId, critical: false), GetKeyId(keyId),
            new SubjectNames([], [], [id.ToString()]).ToExtension(),
        ];
        DateTimeOffset end = lifetime > TimeSpan.Zero ? now + lifetime : now.AddYears(RootYears);
        return Sign(name, key.PublicKey, extensions, name, key.Generator, now, end, serial);
    }

    /// <summary>Signs a leaf certificate for a service or an agent.</summary>
    /// <param name="id">The identity to certify. The URIs in the CSR are ignored.</param>
    public string SignLeaf(SigningRequest request, SpiffeId id, ulong serial, TimeSpan lifetime, DateTimeOffset now) => Sign(
        GetName(CommonNames.Read(id)!),
        request.Key,
        [
            s_leafUsage, s_leafPurposes, s_leafConstraints, SubjectKeyId(request.Key), _keyId,
            (request.Names with { Uris = [id.ToString()] }).ToExtension(),
        ],
        now - Drift,
        lifetime,
        serial);

    /// <summary>Signs an intermediate certificate for another datacenter's CA. The intermediate can sign only leaf certificates.</summary>
    public string SignIntermediate(SigningRequest request, ulong serial, TimeSpan lifetime, DateTimeOffset now)
    {
        List<X509Extension> extensions = [s_caUsage, s_intermediateConstraints, SubjectKeyId(request.Key), _keyId];
        if (request.Names.Uris.Count > 0) extensions.Add(request.Names.ToExtension());
        return Sign(request.Subject, request.Key, extensions, now - Drift, lifetime, serial);
    }

    /// <summary>Cross-signs another root, so that peers that trust only this root accept certificates issued by the other.</summary>
    public string CrossSign(X509Certificate2 root, ulong serial, DateTimeOffset now)
    {
        var extensions = new List<X509Extension>();
        foreach (X509Extension extension in root.Extensions)
        {
            if (extension.Oid?.Value == CertificateDer.AuthorityKeyIdOid) continue;
            extensions.Add(extension);
            if (extension is X509SubjectKeyIdentifierExtension) extensions.Add(_keyId);
        }

        return Sign(root.SubjectName, root.PublicKey, extensions, now - Drift, CrossSignedLifetime, serial);
    }

    /// <summary>Builds a subject that consists only of a common name, encoded as Consul encodes it.</summary>
    public static X500DistinguishedName GetName(string commonName)
    {
        var builder = new X500DistinguishedNameBuilder();
        builder.Add("2.5.4.3", commonName, UniversalTagNumber.PrintableString);
        return builder.Build();
    }

    private static X509Certificate2 ReadCertificate(string pem)
    {
        try
        {
            return CertificateText.Read(pem);
        }
        catch (CertificateException ex)
        {
            throw new CertificateException("error parsing CA cert: " + ex.Message);
        }
    }

    private static SigningKey ReadKey(string pem)
    {
        // Include the input in the error only if it is too short to be a key. Anything longer may be a secret.
        const int ShortText = 16;
        try
        {
            return SigningKey.Read(pem);
        }
        catch (CertificateException ex)
        {
            string shown = pem.Length < ShortText ? $" \"{pem}\"" : "";
            throw new CertificateException($"error parsing private key{shown}: {ex.Message}");
        }
    }

    private static X509SubjectKeyIdentifierExtension SubjectKeyId(PublicKey key) => new(CertificateText.KeyId(key), critical: false);

    private static X509AuthorityKeyIdentifierExtension GetKeyId(ReadOnlySpan<byte> id) =>
        X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(id);

    private string Sign(
        X500DistinguishedName subject, PublicKey key, IEnumerable<X509Extension> extensions, DateTimeOffset from, TimeSpan lifetime,
        ulong serial)
    {
        lock (_gate) return Sign(subject, key, extensions, _name, _generator, from, from + lifetime, serial);
    }

    private static string Sign(
        X500DistinguishedName subject, PublicKey key, IEnumerable<X509Extension> extensions, X500DistinguishedName issuer,
        X509SignatureGenerator generator, DateTimeOffset from, DateTimeOffset to, ulong serial)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in extensions) request.CertificateExtensions.Add(extension);
        return CertificateDer.Sign(request, issuer, generator, from, to, serial);
    }
}

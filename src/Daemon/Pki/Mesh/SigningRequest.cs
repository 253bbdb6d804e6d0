using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>A certificate signing request (CSR): a public key and the names to certify.</summary>
/// <param name="Text">The text whose first PEM block is the CSR.</param>
internal sealed record SigningRequest(PublicKey Key, X500DistinguishedName Subject, SubjectNames Names, string Text)
{
    private const string Label = "CERTIFICATE REQUEST";

    /// <summary>Parses a CSR and verifies its signature.</summary>
    /// <exception cref="CertificateException">The string is not a valid CSR.</exception>
    public static SigningRequest Read(string pem)
    {
        CertificateText.Expect(pem, Label);
        try
        {
            var request = CertificateRequest.LoadSigningRequestPem(
                pem, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions, RSASignaturePadding.Pkcs1);
            return new SigningRequest(request.PublicKey, request.SubjectName, SubjectNames.From(request.CertificateExtensions), pem);
        }
        catch (Exception ex) when (ex is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new CertificateException("x509: malformed certificate request: " + ex.Message);
        }
    }

    /// <summary>Encodes only the block that was parsed, so that another CA cannot find a different CSR in the same text.</summary>
    public string ToPem() => PemEncoding.WriteString(Label, Convert.FromBase64String(Text[PemEncoding.Find(Text).Base64Data])) + "\n";

    /// <summary>Returns the SPIFFE ID in the CSR, or null if the CSR has no URI.</summary>
    /// <exception cref="CertificateException">The CSR has several URIs, or its URI is not a valid SPIFFE ID.</exception>
    public SpiffeId? ReadIdentity() => Names.Uris switch
    {
        [] => null,
        [var uri] => SpiffeId.TryParse(uri, out SpiffeId? id, out string? error) ? id : throw new CertificateException(error!),
        _ => throw new CertificateException($"CSR SAN contains an invalid number of URIs: {Names.Uris.Count}"),
    };

    /// <summary>Creates a CSR for a service or an agent.</summary>
    /// <remarks>That of a service has no common name, which Vault turns into a DNS name unless the server asks it not to.</remarks>
    /// <exception cref="CertificateException">A name cannot be encoded in a certificate.</exception>
    public static string Create(
        SpiffeId id, SigningKey key, IReadOnlyList<string>? dnsNames = null, IReadOnlyList<IPAddress>? addresses = null) =>
        Create(
            id is SpiffeService ? null : CommonNames.Read(id), new SubjectNames(dnsNames ?? [], addresses ?? [], [id.ToString()]), key,
            isCa: false);

    /// <summary>Creates a CSR for a datacenter's intermediate CA.</summary>
    public static string CreateForCa(string commonName, SpiffeSigning id, SigningKey key) =>
        Create(commonName, new SubjectNames([], [], [id.ToString()]), key, isCa: true);

    private static string Create(string? commonName, SubjectNames names, SigningKey key, bool isCa)
    {
        X500DistinguishedName subject = commonName is null ? new X500DistinguishedNameBuilder().Build() : MeshCa.GetName(commonName);
        var request = new CertificateRequest(subject, key.PublicKey, HashAlgorithmName.SHA256);
        X509Extension extension = names.ToExtension();

        // RFC 5280 requires this if the subject is empty.
        extension.Critical = commonName is null;
        request.CertificateExtensions.Add(extension);
        if (isCa) request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        return request.CreateSigningRequestPem(key.Generator) + "\n";
    }
}

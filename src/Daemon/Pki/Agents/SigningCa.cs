using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>The certificate and private key of a CA that signs agent certificates.</summary>
internal sealed class SigningCa : IDisposable
{
    private const int SerialBytes = 16;

    private readonly X509Certificate2 _certificate;
    private readonly SigningKey _key;

    private SigningCa(X509Certificate2 certificate, SigningKey key)
    {
        _certificate = certificate;
        _key = key;
    }

    public X509Certificate2 Certificate => _certificate;

    public SigningKey Key => _key;

    public DateTime NotAfter => _certificate.NotAfter.ToUniversalTime();

    /// <summary>Creates a new CA.</summary>
    /// <param name="name">The common name. If empty, Consul's default is used, which includes the serial number.</param>
    /// <param name="permitted">The domains that the CA may sign for. Empty means unrestricted.</param>
    /// <param name="identity">The CA's SPIFFE ID, or empty for none.</param>
    public static IssuedCertificate Create(string name, Validity validity, IReadOnlyList<string> permitted, string identity)
    {
        using SigningKey key = SigningKey.Create();
        byte[] serial = NewSerial();
        if (name.Length == 0) name = $"Consul Agent CA {new System.Numerics.BigInteger(serial, isUnsigned: true, isBigEndian: true)}";
        var request = new CertificateRequest(CertificateNaming.Common(name), key.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        X509SubjectKeyIdentifierExtension identifier = GetIdentifier(key.PublicKey);
        request.CertificateExtensions.Add(identifier);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(identifier));
        if (identity.Length > 0) request.CertificateExtensions.Add(new SubjectNames([], [], [identity]).ToExtension());
        if (permitted.Count > 0) request.CertificateExtensions.Add(NameConstraints.Permit(permitted));
        return new IssuedCertificate(Sign(request, request.SubjectName, key, validity, serial), key.Export());
    }

    /// <exception cref="CertificateException">The input is not a CA certificate and its matching key.</exception>
    public static SigningCa Read(string certificatePem, string keyPem)
    {
        SigningKey key = SigningKey.Read(keyPem);
        try
        {
            X509Certificate2 certificate = ReadCertificate(certificatePem, "failed to parse CA: ");
            if (!key.BelongsTo(certificate))
            {
                throw new CertificateException("failed to create certificate: x509: provided PrivateKey doesn't match parent's PublicKey");
            }

            if (CertificateChains.IsCa(certificate)) return new SigningCa(certificate, key);
            throw new CertificateException($"x509: {certificate.Subject} is not authorized to sign other certificates");
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <exception cref="CertificateException">The PEM text contains no valid certificate.</exception>
    public static X509Certificate2 ReadCertificate(string pem, string prefix)
    {
        if (!PemEncoding.TryFind(pem, out _)) throw new CertificateException($"{prefix}no PEM-encoded data found");
        try
        {
            return X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException ex)
        {
            throw new CertificateException(prefix + ex.Message);
        }
    }

    /// <summary>Issues a certificate for a key.</summary>
    /// <exception cref="CertificateException">The CA has expired, or its name constraints forbid one of the names.</exception>
    public IssuedCertificate Issue(CertificateNaming naming, SigningKey key, Validity validity) =>
        new(Certify(naming, key.PublicKey, validity), key.Export());

    /// <summary>Returns a certificate for a public key, in PEM.</summary>
    /// <inheritdoc cref="Issue" path="/exception"/>
    public string Certify(CertificateNaming naming, PublicKey key, Validity validity)
    {
        if (NotAfter <= validity.IssuedAt)
        {
            throw new CertificateException($"x509: certificate has expired or is not yet valid: the CA expired at {NotAfter:u}");
        }

        if (NameConstraints.FindForbiddenName(_certificate, naming.DnsNames) is { } rejection)
        {
            throw new CertificateException("x509: a root or intermediate certificate is not authorized to sign for this name: "
                + $"DNS name \"{rejection}\" is not permitted by any constraint");
        }

        return Sign(naming, key, validity);
    }

    /// <summary>Returns a certificate for another CA's name and key, in PEM. Works even if this CA has expired.</summary>
    public string CrossSign(SigningCa other, Validity validity) =>
        Sign(CertificateNaming.Create(other._certificate), other._certificate.PublicKey, validity);

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
    }

    private string Sign(CertificateNaming naming, PublicKey key, Validity validity)
    {
        var request = new CertificateRequest(naming.Subject, key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in naming.Extensions) request.CertificateExtensions.Add(extension);
        request.CertificateExtensions.Add(GetIdentifier(key));
        if (_certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } own)
        {
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(own));
        }

        return Sign(request, _certificate.SubjectName, _key, validity, NewSerial());
    }

    private static string Sign(CertificateRequest request, X500DistinguishedName issuer, SigningKey key, Validity validity, byte[] serial)
    {
        using X509Certificate2 certificate = request.Create(issuer, key.Generator, validity.NotBefore, validity.NotAfter, serial);
        return certificate.ExportCertificatePem() + "\n";
    }

    private static byte[] NewSerial()
    {
        byte[] serial = RandomNumberGenerator.GetBytes(SerialBytes);
        // Keep the serial number positive and free of leading zero bytes.
        serial[0] = (byte)((serial[0] & 0x7f) | 0x40);
        return serial;
    }

    /// <summary>Derives the subject key ID in the same way as Consul.</summary>
    private static X509SubjectKeyIdentifierExtension GetIdentifier(PublicKey key) =>
        new(SHA256.HashData(key.ExportSubjectPublicKeyInfo()), critical: false);
}

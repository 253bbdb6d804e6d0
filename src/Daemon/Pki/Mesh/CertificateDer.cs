using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>The fields of a certificate that an agent needs for each leaf.</summary>
/// <param name="Pem">The certificate alone, with a trailing newline.</param>
/// <param name="SerialNumber">In hex.</param>
/// <param name="AuthorityKeyId">In hex; empty if the certificate has none.</param>
internal sealed record CertificateFields(string Pem, string SerialNumber, DateTimeOffset Start, DateTimeOffset End, string AuthorityKeyId);

/// <summary>
/// Writes and reads certificates (RFC 5280, section 4.1) without an <see cref="X509Certificate2"/>. OpenSSL 3 decodes the public key for
/// each such object, which takes five times as long as the signature.
/// </summary>
internal static class CertificateDer
{
    public const string AuthorityKeyIdOid = "2.5.29.35";

    private const string Label = "CERTIFICATE";
    private const int Version3 = 2, LastUtcTimeYear = 2049;

    private static readonly Asn1Tag s_versionTag = new(TagClass.ContextSpecific, 0, isConstructed: true);
    private static readonly Asn1Tag s_extensionsTag = new(TagClass.ContextSpecific, 3, isConstructed: true);

    /// <summary>Returns the PEM of the certificate that <see cref="CertificateRequest"/> would create.</summary>
    public static string Sign(
        CertificateRequest request, X500DistinguishedName issuer, X509SignatureGenerator generator, DateTimeOffset from, DateTimeOffset to,
        ulong serial)
    {
        byte[] algorithm = generator.GetSignatureAlgorithmIdentifier(request.HashAlgorithm);
        var body = new AsnWriter(AsnEncodingRules.DER);
        using (body.PushSequence())
        {
            using (body.PushSequence(s_versionTag)) body.WriteInteger(Version3);
            body.WriteInteger(serial);
            body.WriteEncodedValue(algorithm);
            body.WriteEncodedValue(issuer.RawData);
            using (body.PushSequence())
            {
                WriteTime(body, from);
                WriteTime(body, to);
            }

            body.WriteEncodedValue(request.SubjectName.RawData);
            body.WriteEncodedValue(request.PublicKey.ExportSubjectPublicKeyInfo());
            if (request.CertificateExtensions.Count > 0) WriteExtensions(body, request.CertificateExtensions);
        }

        var certificate = new AsnWriter(AsnEncodingRules.DER);
        using (certificate.PushSequence())
        {
            body.CopyTo(certificate);
            certificate.WriteEncodedValue(algorithm);
            certificate.WriteBitString(generator.SignData(body.Encode(), request.HashAlgorithm));
        }

        return PemEncoding.WriteString(Label, certificate.Encode()) + "\n";
    }

    /// <summary>Reads the first certificate, without verifying anything.</summary>
    /// <inheritdoc cref="CertificateText.Read" path="/exception"/>
    public static CertificateFields Read(string pem)
    {
        CertificateText.Expect(pem, Label);
        try
        {
            byte[] certificate = Convert.FromBase64String(pem[PemEncoding.Find(pem).Base64Data]);
            AsnReader body = new AsnReader(certificate, AsnEncodingRules.BER).ReadSequence().ReadSequence();
            if (body.PeekTag() == s_versionTag) body.ReadEncodedValue();
            string serial = CertificateText.Hex(body.ReadIntegerBytes().Span.TrimStart((byte)0));
            // The signature algorithm and the issuer.
            body.ReadEncodedValue();
            body.ReadEncodedValue();
            AsnReader validity = body.ReadSequence();
            return new(PemEncoding.WriteString(Label, certificate) + "\n", serial, ReadTime(validity), ReadTime(validity), ReadKeyId(body));
        }
        catch (Exception ex) when (ex is AsnContentException or CryptographicException)
        {
            throw new CertificateException("x509: malformed certificate: " + ex.Message);
        }
    }

    private static void WriteTime(AsnWriter writer, DateTimeOffset time)
    {
        if (time.UtcDateTime.Year <= LastUtcTimeYear) writer.WriteUtcTime(time);
        else writer.WriteGeneralizedTime(time, omitFractionalSeconds: true);
    }

    private static DateTimeOffset ReadTime(AsnReader reader) =>
        reader.PeekTag() == Asn1Tag.UtcTime ? reader.ReadUtcTime(LastUtcTimeYear) : reader.ReadGeneralizedTime();

    private static void WriteExtensions(AsnWriter writer, IEnumerable<X509Extension> extensions)
    {
        using AsnWriter.Scope tagged = writer.PushSequence(s_extensionsTag), all = writer.PushSequence();
        foreach (X509Extension extension in extensions)
        {
            using AsnWriter.Scope one = writer.PushSequence();
            writer.WriteObjectIdentifier(extension.Oid!.Value!);
            if (extension.Critical) writer.WriteBoolean(true);
            writer.WriteOctetString(extension.RawData);
        }
    }

    /// <param name="body">The fields after the validity.</param>
    private static string ReadKeyId(AsnReader body)
    {
        while (body.HasData && body.PeekTag() != s_extensionsTag) body.ReadEncodedValue();
        for (AsnReader? all = body.HasData ? body.ReadSequence(s_extensionsTag).ReadSequence() : null; all is { HasData: true };)
        {
            AsnReader extension = all.ReadSequence();
            if (extension.ReadObjectIdentifier() != AuthorityKeyIdOid) continue;
            if (extension.PeekTag() == Asn1Tag.Boolean) extension.ReadBoolean();
            var value = new X509AuthorityKeyIdentifierExtension(extension.ReadOctetString());
            return CertificateText.Hex(value.KeyIdentifier.GetValueOrDefault().Span);
        }

        return "";
    }
}

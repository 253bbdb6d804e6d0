using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Pki;

/// <summary>
/// The subject alternative names of a certificate. .NET's own builder is not used because it appends a slash to a CA's URI, which changes
/// the identity.
/// </summary>
internal sealed record SubjectNames(IReadOnlyList<string> DnsNames, IReadOnlyList<IPAddress> Addresses, IReadOnlyList<string> Uris)
{
    public static readonly SubjectNames None = new([], [], []);

    private const string Id = "2.5.29.17";

    private static readonly Asn1Tag s_dnsName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag s_uri = new(TagClass.ContextSpecific, 6);
    private static readonly Asn1Tag s_address = new(TagClass.ContextSpecific, 7);

    /// <summary>Reads the SANs from the extensions of a certificate or CSR.</summary>
    /// <exception cref="CertificateException">The SAN extension is malformed.</exception>
    public static SubjectNames From(IEnumerable<X509Extension> extensions)
    {
        if (extensions.FirstOrDefault(static one => one.Oid?.Value == Id) is not { } extension) return None;
        try
        {
            return Read(extension.RawData);
        }
        catch (AsnContentException)
        {
            throw new CertificateException("x509: invalid subject alternative names");
        }
    }

    /// <exception cref="CertificateException">A name cannot be encoded in a certificate.</exception>
    public X509Extension ToExtension()
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string name in DnsNames) WriteText(writer, name, s_dnsName);
            foreach (IPAddress address in Addresses) writer.WriteOctetString(address.GetAddressBytes(), s_address);
            foreach (string uri in Uris) WriteText(writer, uri, s_uri);
        }

        return new X509Extension(Id, writer.Encode(), critical: false);
    }

    private static void WriteText(AsnWriter writer, string text, Asn1Tag tag)
    {
        if (!Ascii.IsValid(text)) throw new CertificateException($"x509: {GoText.Quote(text)} cannot be encoded as an IA5String");
        writer.WriteCharacterString(UniversalTagNumber.IA5String, text, tag);
    }

    private static SubjectNames Read(byte[] data)
    {
        List<string> names = [], uris = [];
        List<IPAddress> addresses = [];
        AsnReader all = new AsnReader(data, AsnEncodingRules.DER).ReadSequence();
        while (all.HasData)
        {
            Asn1Tag tag = all.PeekTag();
            if (tag.HasSameClassAndValue(s_dnsName)) names.Add(all.ReadCharacterString(UniversalTagNumber.IA5String, s_dnsName));
            else if (tag.HasSameClassAndValue(s_uri)) uris.Add(all.ReadCharacterString(UniversalTagNumber.IA5String, s_uri));
            else if (tag.HasSameClassAndValue(s_address)) addresses.Add(GetAddress(all.ReadOctetString(s_address)));
            else all.ReadEncodedValue();
        }

        return new SubjectNames(names, addresses, uris);
    }

    private static IPAddress GetAddress(byte[] bytes) => bytes.Length is 4 or 16
        ? new IPAddress(bytes) : throw new CertificateException($"x509: cannot parse IP address of length {bytes.Length}");
}

using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>
/// Encodes and checks the X.509 name constraints extension, which limits the names a CA may sign. .NET has no API for it.
/// </summary>
internal static class NameConstraints
{
    public const string Id = "2.5.29.30";

    private static readonly Asn1Tag s_permitted = new(TagClass.ContextSpecific, 0, isConstructed: true);
    private static readonly Asn1Tag s_dnsName = new(TagClass.ContextSpecific, 2);

    /// <summary>Creates an extension that permits the given domains and their subdomains.</summary>
    public static X509Extension Permit(IEnumerable<string> domains)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSequence(s_permitted))
        {
            foreach (string domain in domains)
            {
                using (writer.PushSequence()) writer.WriteCharacterString(UniversalTagNumber.IA5String, domain, s_dnsName);
            }
        }

        return new X509Extension(Id, writer.Encode(), critical: true);
    }

    /// <summary>Returns the first name that the CA is not permitted to sign, or null if all are permitted.</summary>
    public static string? FindForbiddenName(X509Certificate2 ca, IEnumerable<string> names)
    {
        X509Extension? extension = ca.Extensions.FirstOrDefault(static one => one.Oid?.Value == Id);
        if (extension is null) return null;
        List<string> domains = Read(extension.RawData);
        return domains.Count == 0 ? null : names.FirstOrDefault(name => !domains.Exists(domain => IsBelow(name, domain)));
    }

    private static bool IsBelow(string name, string domain) => name.Equals(domain, StringComparison.OrdinalIgnoreCase)
        || name.EndsWith(domain.StartsWith('.') ? domain : "." + domain, StringComparison.OrdinalIgnoreCase);

    private static List<string> Read(byte[] data)
    {
        var domains = new List<string>();
        try
        {
            AsnReader constraints = new AsnReader(data, AsnEncodingRules.DER).ReadSequence();
            if (!constraints.HasData || !constraints.PeekTag().HasSameClassAndValue(s_permitted)) return domains;
            AsnReader permitted = constraints.ReadSequence(s_permitted);
            while (permitted.HasData)
            {
                AsnReader subtree = permitted.ReadSequence();
                if (!subtree.PeekTag().HasSameClassAndValue(s_dnsName)) continue;
                domains.Add(subtree.ReadCharacterString(UniversalTagNumber.IA5String, s_dnsName));
            }

            return domains;
        }
        catch (AsnContentException ex)
        {
            throw new CertificateException($"failed to read the CA's name constraints: {ex.Message}");
        }
    }
}

using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>The subject, alternative names and key usages of a certificate.</summary>
/// <param name="Subject">The distinguished name.</param>
/// <param name="Extensions">The extensions that hold the alternative names and key usages.</param>
/// <param name="DnsNames">The DNS names from the extensions, for checking name constraints.</param>
internal sealed record CertificateNaming(
    X500DistinguishedName Subject, IReadOnlyList<X509Extension> Extensions, IReadOnlyList<string> DnsNames)
{
    public const string ServerUse = "1.3.6.1.5.5.7.3.1";
    public const string ClientUse = "1.3.6.1.5.5.7.3.2";

    private const int MaxCommonName = 64;

    /// <summary>The extensions that a renewed certificate inherits. The others are specific to the key or the CA.</summary>
    private static readonly HashSet<string> s_inheritedExtensions =
        new(StringComparer.Ordinal) { "2.5.29.15", "2.5.29.17", "2.5.29.19", "2.5.29.37" };

    /// <param name="uses">The extended key usage OIDs. Empty allows any usage.</param>
    public static CertificateNaming Create(
        string commonName, IReadOnlyList<string> dnsNames, IReadOnlyList<IPAddress> addresses, IReadOnlyList<string> uses)
    {
        var extensions = new List<X509Extension>
        {
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, critical: true),
        };
        if (uses.Count > 0)
        {
            var identifiers = new OidCollection();
            foreach (string use in uses) identifiers.Add(new Oid(use));
            extensions.Add(new X509EnhancedKeyUsageExtension(identifiers, critical: false));
        }

        extensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        var names = new SubjectAlternativeNameBuilder();
        foreach (string name in dnsNames) names.AddDnsName(name);
        foreach (IPAddress address in addresses) names.AddIpAddress(address);
        extensions.Add(names.Build());
        return new CertificateNaming(Common(commonName), extensions, dnsNames);
    }

    /// <summary>Extracts the names and key usages of an existing certificate.</summary>
    public static CertificateNaming Create(X509Certificate2 certificate) => new(
        certificate.SubjectName,
        [.. certificate.Extensions.Where(static one => s_inheritedExtensions.Contains(one.Oid?.Value ?? ""))],
        ReadNames(certificate).DnsNames);

    /// <summary>Agents use their certificate both to accept and to open connections.</summary>
    public static CertificateNaming CreateAgent(string commonName, IReadOnlyList<string> dnsNames, IReadOnlyList<IPAddress> addresses) =>
        Create(commonName, dnsNames, addresses, [ServerUse, ClientUse]);

    /// <summary>Describes a server's intermediate CA, which cannot sign further CAs.</summary>
    public static CertificateNaming CreateIssuer(string node) => new(
        Common($"Issuer {node[..Math.Min(node.Length, MaxCommonName - "Issuer ".Length)]}"),
        [
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyCertSign, critical: true),
            new X509BasicConstraintsExtension(true, hasPathLengthConstraint: true, 0, critical: true),
        ],
        []);

    public static (string[] DnsNames, IPAddress[] Addresses) ReadNames(X509Certificate2 certificate)
    {
        X509SubjectAlternativeNameExtension[] all = [.. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()];
        return ([.. all.SelectMany(static names => names.EnumerateDnsNames())],
            [.. all.SelectMany(static names => names.EnumerateIPAddresses())]);
    }

    public static X500DistinguishedName Common(string name)
    {
        var builder = new X500DistinguishedNameBuilder();
        builder.AddCommonName(name);
        return builder.Build();
    }
}

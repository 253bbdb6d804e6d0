using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// Matches the DNS names of certificates by the rules of Go's TLS library: only subject alternative names are used, never the common name,
/// and a wildcard matches exactly the first label.
/// </summary>
public static class CertificateNames
{
    private const string SubjectAlternativeName = "2.5.29.17";

    public static List<string> Read(X509Certificate2 certificate)
    {
        var names = new List<string>();
        foreach (X509Extension extension in certificate.Extensions)
        {
            if (extension.Oid?.Value != SubjectAlternativeName) continue;
            try
            {
                names.AddRange(new X509SubjectAlternativeNameExtension(extension.RawData, extension.Critical).EnumerateDnsNames());
            }
            catch (CryptographicException)
            {
                // Treat a malformed extension as having no names.
            }
        }

        return names;
    }

    public static bool Matches(List<string> names, string wanted)
    {
        foreach (string name in names)
        {
            if (Matches(name, wanted)) return true;
        }

        return false;
    }

    private static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> wanted)
    {
        if (!pattern.StartsWith("*.", StringComparison.Ordinal)) return pattern.Equals(wanted, StringComparison.OrdinalIgnoreCase);
        int dot = wanted.IndexOf('.');
        return dot > 0 && pattern[1..].Equals(wanted[dot..], StringComparison.OrdinalIgnoreCase);
    }
}

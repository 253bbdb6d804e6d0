using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>Finds the CA that issued a certificate. A CA is identified by its key, because a key may have several certificates.</summary>
internal static class CertificateChains
{
    private const int KeyIdBytes = 4;

    private const X509ChainStatusFlags Tolerated = X509ChainStatusFlags.NotTimeValid | X509ChainStatusFlags.NotTimeNested
        | X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Returns the certificates of a PEM text, in order.</summary>
    /// <param name="source">Names the text in errors.</param>
    /// <exception cref="CertificateException">The text has no certificate, or a malformed one.</exception>
    public static X509Certificate2[] Parse(string pem, string source)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
        }
        catch (CryptographicException ex)
        {
            throw new CertificateException($"{source} has a malformed certificate: {ex.Message}");
        }

        return certificates.Count > 0 ? [.. certificates] : throw new CertificateException($"{source} has no PEM-encoded certificate");
    }

    public static string ToPem(IEnumerable<X509Certificate2> certificates) =>
        string.Concat(certificates.Select(static certificate => certificate.ExportCertificatePem() + "\n"));

    /// <summary>
    /// Returns the path from the first certificate to one of the CAs, including both, or an empty array if there is none. Verifies the
    /// signatures and constraints, but not the validity periods.
    /// </summary>
    /// <param name="chain">A certificate, followed by its intermediates.</param>
    public static X509Certificate2[] Build(IReadOnlyList<X509Certificate2> chain, IReadOnlyList<X509Certificate2> cas)
    {
        using var builder = new X509Chain { ChainPolicy = ChainPolicies.Create([.. cas]) };
        builder.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        // The cross-signed certificate of a listed CA would lead past that CA, to its predecessor.
        builder.ChainPolicy.ExtraStore.AddRange(chain.Skip(1).Where(issuer => !cas.Any(ca => HaveSameKey(ca, issuer))).ToArray());
        try
        {
            builder.Build(chain[0]);
        }
        catch (CryptographicException)
        {
            return [];
        }

        List<X509Certificate2> path = [];
        foreach (X509ChainElement element in builder.ChainElements)
        {
            if (element.ChainElementStatus.Any(static status => (status.Status & ~Tolerated) != 0)) break;
            path.Add(element.Certificate);
            if (cas.Any(ca => ca.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span))) return [.. path];
        }

        return [];
    }

    /// <summary>Returns the CA at the end of <see cref="Build"/>'s path, or null.</summary>
    public static X509Certificate2? FindCa(IReadOnlyList<X509Certificate2> chain, IReadOnlyList<X509Certificate2> cas) =>
        Build(chain, cas).LastOrDefault();

    public static bool HaveSameKey(X509Certificate2 first, X509Certificate2 second) =>
        first.GetPublicKey().AsSpan().SequenceEqual(second.GetPublicKey());

    /// <summary>Returns a short name for a CA's key. It tells CAs apart in reports, and is too short to authenticate one.</summary>
    public static string GetKeyId(X509Certificate2 ca) => Convert.ToHexStringLower(SHA256.HashData(ca.GetPublicKey()), 0, KeyIdBytes);

    public static bool IsCa(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(static constraints => constraints.CertificateAuthority);
}

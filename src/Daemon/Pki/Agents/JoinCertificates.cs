using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Config.JoinTokens;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>The names in the certificates of hosts with a join token, and the signatures by which a host proves its name.</summary>
internal static class JoinCertificates
{
    private const string Purpose = "join";

    /// <summary>Returns the value by which a client token identifies a CA.</summary>
    public static string HashCa(X509Certificate2 ca) => Convert.ToBase64String(SHA256.HashData(ca.PublicKey.ExportSubjectPublicKeyInfo()));

    /// <summary>A client chooses its node name, so that appears only below the role's name, where it matches no other host.</summary>
    /// <param name="role">See <see cref="RoleNames"/>.</param>
    /// <param name="moreNames">Only for a server.</param>
    public static CertificateNaming CreateNaming(string role, string node, IPAddress address, IEnumerable<string> moreNames) =>
        CertificateNaming.CreateAgent(
            role, [.. new[] { role, $"{node}.{role}", "localhost" }.Union(moreNames)],
            [.. new[] { address, IPAddress.Loopback }.Distinct()]);

    /// <summary>Proves that the holder of a certificate's key requests a host token with this secret.</summary>
    public static byte[] CreateProof(SigningKey current, string newSecret) =>
        Signatures.Sign(current, Purpose, Encoding.UTF8.GetBytes(newSecret));

    /// <summary>Returns when the proof's certificate was issued, even if it has expired. Returns null for an invalid proof.</summary>
    /// <param name="chain">The certificate and its intermediates, in PEM.</param>
    /// <exception cref="CertificateException">The chain is malformed.</exception>
    public static DateTimeOffset? VerifyProof(
        string chain, byte[] proof, string newSecret, string role, string node, IReadOnlyList<X509Certificate2> cas)
    {
        if (chain.Length == 0) return null;
        X509Certificate2[] certificates = CertificateChains.Parse(chain, "the request");
        return CertificateChains.FindCa(certificates, cas) is not null
            && Signatures.Verify(certificates[0], Purpose, Encoding.UTF8.GetBytes(newSecret), proof)
            && CertificateNaming.ReadNames(certificates[0]).DnsNames.Contains($"{node}.{role}", StringComparer.OrdinalIgnoreCase)
            ? Validity.GetStart(certificates[0]) + Validity.ClockTolerance : null;
    }
}

using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Mesh;

/// <summary>Validates the intermediate certificate that the primary datacenter signed for this datacenter's CA.</summary>
internal static class IntermediateCheck
{
    /// <summary>Returns why the certificate is unusable, or null if it is valid.</summary>
    /// <exception cref="CertificateException">An argument is not a valid PEM certificate.</exception>
    public static string? Validate(string certificatePem, string rootPem, SpiffeSigning id, DateTimeOffset now)
    {
        using X509Certificate2 certificate = CertificateText.Read(certificatePem);
        if (!certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(static one => one.CertificateAuthority))
            return "intermediate is not a CA certificate";
        IReadOnlyList<string> uris = SubjectNames.From(certificate.Extensions).Uris;
        if (uris.Count != 1) return $"incoming intermediate cert has unexpected number of URIs: {uris.Count}";
        if (uris[0] != id.ToString()) return $"incoming cert URI \"{uris[0]}\" does not match current URI: \"{id}\"";
        using X509Certificate2 root = CertificateText.Read(rootPem);
        using var chain = new X509Chain { ChainPolicy = ChainPolicies.Create([root]) };
        chain.ChainPolicy.VerificationTime = now.LocalDateTime;
        return chain.Build(certificate) ? null
            : $"could not verify intermediate cert against root: x509: {chain.ChainStatus[0].StatusInformation.TrimEnd()}";
    }
}

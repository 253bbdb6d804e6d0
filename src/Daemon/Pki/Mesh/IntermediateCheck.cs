using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Validates the intermediate certificate of a datacenter's CA, and the request for one.</summary>
internal static class IntermediateCheck
{
    /// <summary>Returns why the primary datacenter must not sign the request, or null.</summary>
    public static string? ValidateRequest(SigningRequest request, SpiffeSigning own)
    {
        if (request.Names.Uris.Count > 1) return $"incoming CSR has unexpected number of URIs: {request.Names.Uris.Count}";
        // The URI SAN is optional: some CAs cannot request one, and it is never verified on an intermediate.
        if (request.Names.Uris is not [var uri]) return null;
        if (!SpiffeId.TryParse(uri, out SpiffeId? id, out string? error)) return error;
        return id is SpiffeSigning requested && requested.IsOfDomain(own.Host)
            ? null : $"incoming CSR domain \"{id}\" is not valid for our domain \"{own}\"";
    }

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
        if (chain.Build(certificate)) return null;
        // The mesh's root may itself be an intermediate of another CA, so the chain need not end at a self-signed certificate.
        bool reachesRoot = chain.ChainElements.Any(element => element.Certificate.RawDataMemory.Span.SequenceEqual(root.RawData));
        if (reachesRoot && !ChainPolicies.IsValidAt(root, now))
            return "could not verify intermediate cert against root: x509: certificate has expired or is not yet valid";
        return chain.ChainStatus.Where(status => !reachesRoot || status.Status != X509ChainStatusFlags.PartialChain)
            .Select(static status => $"could not verify intermediate cert against root: x509: {status.StatusInformation.TrimEnd()}")
            .FirstOrDefault();
    }
}

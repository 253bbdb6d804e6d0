using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>A leaf certificate as its recipient gets it. All members are PEM.</summary>
/// <param name="Chain">The leaf, followed by its intermediates.</param>
/// <param name="TrustedRoots">The roots that the recipient trusts.</param>
internal sealed record MeshLeaf(string Chain, string PrivateKey, string TrustedRoots)
{
    /// <summary>Reads the <c>common_tls_context</c> of the filter chain that has TLS.</summary>
    public static MeshLeaf FromListener(DeltaResource listener)
    {
        byte[] context = Proto.Find(listener.Encoded, 3, 6, 3, 2, 1).Single();
        return new MeshLeaf(Proto.Text(context, 2, 1, 3), Proto.Text(context, 2, 2, 3), Proto.Text(context, 3, 1, 3));
    }

    /// <param name="roots">A response of <c>connect/ca/roots</c>.</param>
    public static string JoinRoots(JsonElement roots) =>
        string.Concat(roots.GetProperty("Roots").EnumerateArray().Select(root => root.GetProperty("RootCert").GetString()!.Trim() + "\n"));

    /// <summary>Returns why a peer would reject the certificate as the service's, or null.</summary>
    public string? FindProblem(string service, TimeProvider time, string datacenter = "dc1")
    {
        // This throws unless the key belongs to the certificate.
        using var leaf = X509Certificate2.CreateFromPem(Chain, PrivateKey);
        if (leaf.RawDataMemory.Span.IndexOf(Encoding.ASCII.GetBytes($"/dc/{datacenter}/svc/{service}")) < 0) return $"it does not name {service}";

        using var chain = new X509Chain();
        X509ChainPolicy policy = chain.ChainPolicy;
        (policy.TrustMode, policy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
        (policy.DisableCertificateDownloads, policy.VerificationTime) = (true, time.GetUtcNow().UtcDateTime);
        policy.CustomTrustStore.ImportFromPem(TrustedRoots);
        policy.ExtraStore.ImportFromPem(Chain);
        return chain.Build(leaf) ? null : string.Join(", ", chain.ChainStatus.Select(status => status.Status));
    }
}

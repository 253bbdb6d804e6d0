using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// The policies for all certificate chain building, which uses only the peer's certificates and local ones. By default, .NET downloads
/// missing issuers and CRLs from URLs in the peer's certificate, and blocks the handshake thread while a URL is unresponsive. Consul never
/// does this.
/// </summary>
public static class ChainPolicies
{
    /// <summary>Returns a policy that trusts the system CAs. It may be shared by connections.</summary>
    public static X509ChainPolicy ForSystem() => new()
    {
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    /// <summary>Returns a policy that trusts only the given CAs. It may be shared by connections.</summary>
    public static X509ChainPolicy Create(X509Certificate2Collection caCertificates)
    {
        X509ChainPolicy policy = ForSystem();
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(caCertificates);
        return policy;
    }

    /// <summary>
    /// Checks a trust anchor's dates. Code that accepts a chain without its root must call this, because OpenSSL does not check the dates
    /// of such a chain's last certificate.
    /// </summary>
    public static bool IsValidAt(X509Certificate2 anchor, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(anchor);
        return anchor.NotBefore.ToUniversalTime() <= now.UtcDateTime && now.UtcDateTime <= anchor.NotAfter.ToUniversalTime();
    }
}

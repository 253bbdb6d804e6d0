using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>A certificate that a TLS context presents, and its path to a trusted CA.</summary>
/// <param name="Issuers">The intermediates and the CA; empty if the context trusts no CA that issued the certificate.</param>
internal sealed record CertificateStatus(X509Certificate2 Certificate, X509Certificate2[] Issuers)
{
    /// <summary>When the certificate and all its issuers are valid.</summary>
    public DateTimeOffset Start { get; } = Issuers.Append(Certificate).Max(Validity.GetStart);

    public IPAddress[] Addresses => field ??= CertificateNaming.ReadNames(Certificate).Addresses;

    public DateTimeOffset Expiry => Validity.GetExpiry(Certificate);

    public DateTimeOffset? CaExpiry => Issuers.Length > 0 ? Issuers.Min(Validity.GetExpiry) : null;

    /// <summary>Returns null if the context has no certificate.</summary>
    /// <param name="previous">The context's previous status, which is returned until the context is reloaded.</param>
    public static CertificateStatus? Read(TlsSource context, CertificateStatus? previous)
    {
        if (context.Certificate is not { } certificate) return null;
        if (ReferenceEquals(previous?.Certificate, certificate)) return previous;
        X509Certificate2[] path = CertificateChains.Build([certificate, .. context.Intermediates], context.CaCertificates);
        return new CertificateStatus(certificate, [.. path.Skip(1)]);
    }
}

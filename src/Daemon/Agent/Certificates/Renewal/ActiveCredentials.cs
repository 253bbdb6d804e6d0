using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>The certificate, key and CAs that an agent with <c>auto_renew</c> currently uses.</summary>
/// <param name="Origin">The thumbprint of the configured certificate, which this certificate is or has replaced.</param>
/// <param name="Chain">The certificate, followed by its intermediates.</param>
/// <param name="Key">The certificate's private key, in PEM.</param>
/// <param name="Ca">The CA that issued the certificate. It may have been retired.</param>
/// <param name="History">Null on a client that has seen no rotation.</param>
/// <param name="Issuer">Null on a client.</param>
internal sealed record ActiveCredentials(
    string Origin, X509Certificate2[] Chain, string Key, X509Certificate2 Ca, X509Certificate2[] Trusted, CaHistory? History,
    Issuer? Issuer)
{
    public X509Certificate2 Certificate => Chain[0];

    public X509Certificate2 NewestCa => History?.Newest ?? Ca;

    public int Version => History?.Version ?? CaHistory.FirstVersion;

    public bool IsFromNewestCa => CertificateChains.HaveSameKey(Ca, NewestCa);
}

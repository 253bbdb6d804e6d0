using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>Where an agent gets new certificates and learns of new CAs. Failures are a <see cref="CertificateException"/>.</summary>
internal interface ICertificateSource
{
    /// <summary>The lifetime of new certificates.</summary>
    TimeSpan Lifetime { get; }

    /// <summary>The highest version of the CA history that the source has; 0 if it is unavailable.</summary>
    int NewestVersion { get; }

    /// <summary>The longest random delay of a renewal that all agents need at the same time.</summary>
    TimeSpan Spread { get; }

    /// <summary>Returns a later CA history that includes the agent's CA, or null if there is none.</summary>
    Task<CaHistory?> FetchHistoryAsync(ActiveCredentials current, CancellationToken cancellation);

    /// <summary>Returns a certificate with the current names for a new key, followed by its intermediates, in PEM.</summary>
    Task<string> RenewAsync(ActiveCredentials current, SigningKey key, CancellationToken cancellation);
}

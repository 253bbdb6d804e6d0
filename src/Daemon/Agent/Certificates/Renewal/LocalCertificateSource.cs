using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>
/// A server renews its certificate with its own issuer. It therefore needs no quorum, and no RPC ever returns a server certificate.
/// </summary>
internal sealed class LocalCertificateSource(CredentialStore store, TimeProvider time) : ICertificateSource
{
    public TimeSpan Lifetime => store.Config.AutoRenew!.Lifetime;

    public int NewestVersion => store.Current.Version;

    public TimeSpan Spread => TimeSpan.Zero;

    /// <summary>A server receives the history from the operator, together with a new issuer.</summary>
    public Task<CaHistory?> FetchHistoryAsync(ActiveCredentials current, CancellationToken cancellation) =>
        Task.FromResult<CaHistory?>(null);

    public Task<string> RenewAsync(ActiveCredentials current, SigningKey key, CancellationToken cancellation) =>
        Task.FromResult(current.Issuer!.Certify(CertificateNaming.Create(current.Certificate), key.PublicKey, time.GetUtcNow(), Lifetime));
}

using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>Delivers the certificates of an API gateway on one stream, and retries those whose files the client cannot read.</summary>
/// <remarks>
/// Envoy acknowledges the secret that it has last rejected without reading the files again. Attempts therefore alternate between a secret
/// and its alternative, which spells the same paths differently.
/// </remarks>
internal sealed class CertificateRetries
{
    private readonly HashSet<string> _usesAlternative = [];

    /// <summary>The secrets that the client has acknowledged or rejected on this stream.</summary>
    private readonly HashSet<string> _completed = [];
    private ResourceSet _secrets = ResourceSet.Empty;
    private bool _isReconnect;

    public DeltaSubscription Subscription { get; } = new(ResourceType.Secret, trustsReportedVersions: true);

    public void Update(ResourceSet secrets)
    {
        if (secrets.Equals(_secrets)) return;
        _secrets = secrets;
        Offer();
    }

    /// <summary>Notes the verdict in a request. Call before the subscription receives it.</summary>
    public void Receive(DeltaRequest request)
    {
        _isReconnect |= request.InitialVersions.Count > 0;
        if (Subscription.InFlight is not { Resources: [var secret] } response || response.Nonce != request.Nonce) return;

        // The client may have rejected the same secret on its previous stream.
        if (_completed.Add(secret.Name) && _isReconnect && request.Error is null) Alternate(secret.Name);
    }

    public void Retry()
    {
        foreach (XdsResource secret in _secrets.Items.Where(secret => Subscription.IsRejected(secret.Name))) Alternate(secret.Name);
    }

    private void Alternate(string name)
    {
        if (!_usesAlternative.Remove(name)) _usesAlternative.Add(name);
        Offer();
    }

    private void Offer() => Subscription.Update(
        new ResourceSet(_secrets.Items.Select(secret => _usesAlternative.Contains(secret.Name) ? secret.Alternative ?? secret : secret)));
}

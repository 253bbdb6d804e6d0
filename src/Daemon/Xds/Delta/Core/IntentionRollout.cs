using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>Delivers the RBAC rules of a sidecar with dynamic updates on one stream, and decides when its filter chain drains.</summary>
/// <remarks>
/// New rules never close an open connection. Rules that may remove access therefore start a new generation, and the filter chain is renamed
/// for that generation once Envoy has accepted them. Versions contain the generation, so a new stream learns it from the client.
/// </remarks>
internal sealed class IntentionRollout
{
    private DynamicIntentions? _intentions;
    private XdsResource? _listener;

    /// <summary>The hash of the rules that the client was last sent, or has reported; null if it has none.</summary>
    private string? _sentHash;

    /// <summary>What those rules allow; null if the rules that the client enforces are unknown.</summary>
    private AccessSummary? _sentAccess;
    private XdsResource? _rejectedRules;
    private XdsResource? _rejectedDenyAll;
    private ulong _rulesGeneration;
    private ulong _chainGeneration;

    /// <summary>The subscription to the rules of an HTTP listener. It is separate, so an invalid route cannot discard a deny.</summary>
    public DeltaSubscription Routes { get; } = new(ResourceType.Route, trustsReportedVersions: true);

    /// <summary>The subscription to the rules of a TCP listener.</summary>
    public DeltaSubscription Filters { get; } = new(ResourceType.ExtensionConfig, trustsReportedVersions: true);

    /// <summary>The public listener. Null without dynamic updates, and if the client has rejected even the rules that deny all.</summary>
    public XdsResource? Listener => _intentions is null || (IsDenyingAll && _intentions.DenyAll.Resource.Equals(_rejectedDenyAll))
        ? null : _listener ??= _intentions.CreateListener(_chainGeneration);

    /// <summary>Whether the client has rejected the current rules, which rules that deny all then replace.</summary>
    public bool IsDenyingAll => _intentions?.Rules.Resource.Equals(_rejectedRules) == true;

    public void Update(DynamicIntentions? intentions)
    {
        if (intentions?.Listener != _intentions?.Listener) _listener = null;
        _intentions = intentions;
        if (!IsDenyingAll) _rejectedRules = _rejectedDenyAll = null;
    }

    /// <summary>Notes the generations and the verdict in a request. Call before the subscriptions receive it.</summary>
    public void Receive(DeltaRequest request)
    {
        foreach ((_, string version) in request.InitialVersions) Confirm(XdsResource.SplitVersion(version).Generation);
        if (Find(request.Type)?.InFlight is not { Resources: [var rules] } response || response.Nonce != request.Nonce) return;
        (ulong generation, string hash) = XdsResource.SplitVersion(rules.Version);
        if (request.Error is null)
        {
            Confirm(generation);
            return;
        }

        // Envoy continues to enforce its previous rules.
        _sentAccess = null;
        if (hash == _intentions?.Rules.Resource.Version) _rejectedRules = _intentions.Rules.Resource;
        if (hash == _intentions?.DenyAll.Resource.Version) _rejectedDenyAll = _intentions.DenyAll.Resource;
    }

    /// <summary>Offers the current rules to their subscription. The caller must send the change, if there is one.</summary>
    /// <returns>Null if the client does not want the rules, or has not acknowledged the previous ones.</returns>
    public DeltaSubscription? Offer()
    {
        if (Find(_intentions?.Type) is not { InFlight: null } subscription) return null;
        RuleSet rules = IsDenyingAll ? _intentions!.DenyAll : _intentions!.Rules;
        if (!subscription.Wants(rules.Resource.Name)) return null;

        _sentHash ??= subscription.FindHeldVersion(rules.Resource.Name) is { } held ? XdsResource.SplitVersion(held).Hash : null;
        if (_sentHash is not null && _sentHash != rules.Resource.Version && _sentAccess?.MayLoseAccess(rules.Access) != false)
            _rulesGeneration++;
        (_sentHash, _sentAccess) = (rules.Resource.Version, rules.Access);
        if (subscription.Resources.Items is not [var offered] || XdsResource.SplitVersion(offered.Version) != (_rulesGeneration, _sentHash))
            subscription.Update(new ResourceSet([rules.Resource.WithGeneration(_rulesGeneration)]));
        return subscription;
    }

    private DeltaSubscription? Find(ResourceType? type) => type == Routes.Type ? Routes : type == Filters.Type ? Filters : null;

    /// <summary>Records that the client has accepted the rules of a generation.</summary>
    private void Confirm(ulong generation)
    {
        _rulesGeneration = Math.Max(_rulesGeneration, generation);
        if (generation > _chainGeneration) (_chainGeneration, _listener) = (generation, null);
    }
}

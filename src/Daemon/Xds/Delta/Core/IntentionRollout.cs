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
    /// <summary>The rules that the client has reported, or last accepted.</summary>
    private readonly List<HeldVersion> _enforced = [];
    private DynamicIntentions? _intentions;
    private XdsResource? _listener;

    /// <summary>The rules that the client was last sent, or has reported; null if it has none.</summary>
    private HeldVersion? _sent;
    private (HeldVersion? Rules, ulong Generation) _offered;
    private XdsResource? _rejectedRules;
    private XdsResource? _rejectedDenyAll;
    private ulong _rulesGeneration;

    /// <summary>The highest generation whose rules the client has accepted.</summary>
    public ulong ChainGeneration { get; private set; }

    /// <summary>The subscription to the rules of an HTTP listener. It is separate, so an invalid route cannot discard a deny.</summary>
    public DeltaSubscription Routes { get; } = new(ResourceType.Route, trustsReportedVersions: true);

    /// <summary>The subscription to the rules of a TCP listener.</summary>
    public DeltaSubscription Filters { get; } = new(ResourceType.ExtensionConfig, trustsReportedVersions: true);

    /// <summary>The public listener. Null without dynamic updates, and if the client has rejected even the rules that deny all.</summary>
    public XdsResource? Listener => _intentions is null || (IsDenyingAll && _intentions.DenyAll.Equals(_rejectedDenyAll))
        ? null : _listener ??= _intentions.CreateListener(ChainGeneration);

    /// <summary>Whether rules that deny all replace the current rules, which the client has rejected.</summary>
    public bool IsDenyingAll => _intentions?.Rules.Equals(_rejectedRules) == true;

    /// <summary>Returns whether the client has rules that may admit a caller whom the access does not include.</summary>
    public bool MayAdmitDenied(ListenerAccess access) => _enforced.Exists(rules => rules.MayAdmitDenied(access));

    public void Update(DynamicIntentions? intentions)
    {
        if (intentions?.Listener != _intentions?.Listener || !Equals(intentions?.Access, _intentions?.Access)) _listener = null;
        _intentions = intentions;
        if (!IsDenyingAll) _rejectedRules = _rejectedDenyAll = null;
    }

    /// <summary>Notes the generations and the verdict in a request. Call before the subscriptions receive it.</summary>
    public void Receive(DeltaRequest request)
    {
        foreach ((_, string version) in request.InitialVersions) Confirm(XdsResource.SplitVersion(version).Generation);
        if (Find(request.Type) is { IsRequested: false })
        {
            _enforced.AddRange(request.InitialVersions
                .Select(static reported => new HeldVersion(reported.Value)).Where(static held => held.Generation is not null));
        }

        if (Find(request.Type)?.InFlight is not { Resources: [var rules] } response || response.Nonce != request.Nonce) return;
        (ulong generation, string hash) = XdsResource.SplitVersion(rules.Version);
        if (request.Error is null)
        {
            _enforced.Clear();
            _enforced.Add(new HeldVersion(rules.Version, rules.Access));
            Confirm(generation);
            return;
        }

        // Envoy continues to enforce its previous rules. If the rejected rules remove access, they have already started a generation.
        if (_enforced.Count > 0 && !MayAdmitDenied(rules.Access!)) return;
        if (hash == _intentions?.Rules.Version) _rejectedRules = _intentions.Rules;
        if (hash == _intentions?.DenyAll.Version) _rejectedDenyAll = _intentions.DenyAll;
    }

    /// <summary>Offers the current rules to their subscription. The caller must send the change, if there is one.</summary>
    /// <returns>Null if the client does not want the rules, or has not acknowledged the previous ones.</returns>
    public DeltaSubscription? Offer()
    {
        if (Find(_intentions?.Type) is not { InFlight: null } subscription) return null;
        XdsResource rules = IsDenyingAll ? _intentions!.DenyAll : _intentions!.Rules;
        if (!subscription.Wants(rules.Name)) return null;

        _sent ??= subscription.FindHeldVersion(rules.Name) is { } held ? new HeldVersion(held) : null;
        if (_sent?.Version != rules.Version)
        {
            if (_sent is not null && !_sent.HasContentOf(rules) && _sent.MayAdmitDenied(rules.Access!)) _rulesGeneration++;
            _sent = new HeldVersion(rules.Version, rules.Access);
        }

        if (_offered != (_sent, _rulesGeneration)) subscription.Update(new ResourceSet([rules.WithGeneration(_rulesGeneration)]));
        _offered = (_sent, _rulesGeneration);
        return subscription;
    }

    private DeltaSubscription? Find(ResourceType? type) => type == Routes.Type ? Routes : type == Filters.Type ? Filters : null;

    /// <summary>Records that the client has accepted the rules of a generation.</summary>
    private void Confirm(ulong generation)
    {
        _rulesGeneration = Math.Max(_rulesGeneration, generation);
        if (generation > ChainGeneration) (ChainGeneration, _listener) = (generation, null);
    }
}

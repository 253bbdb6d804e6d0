using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>Decides what one client gets in place of a listener that it rejects, or whose certificates have not been signed.</summary>
/// <remarks>
/// The client keeps what it has, unless that may admit a caller who is now denied. Then the smallest possible part closes: the tokens of a
/// key file, the services of a gateway that have no certificate, or else the listener.
/// </remarks>
/// <param name="rollout">Knows the rules of a dynamic listener.</param>
/// <param name="roots">Knows the roots of a dynamic listener.</param>
internal sealed class ListenerGuard(DeltaSubscription subscription, IntentionRollout rollout, DeltaSubscription roots, Action<string> warn)
{
    /// <summary>The listeners that have intentions or access logs.</summary>
    private readonly Dictionary<string, Entry> _entries = [];
    private readonly Dictionary<string, HeldVersion> _held = [];
    private readonly List<string> _closed = [];
    private ResourceSet _listeners = ResourceSet.Empty;
    private ResourceSet _withheld = ResourceSet.Empty;
    private bool _isPartial;
    private bool _isCertificateOverdue;

    private enum ListenerAction
    {
        Send,
        Keep,
        Close,
    }

    /// <summary>The number of rejected listeners that the subscription does not count, because they were replaced or removed.</summary>
    public int ReplacedCount => _entries.Count == 0 ? 0 : _entries.Count(pair =>
        pair.Value.IsRejected && (pair.Value.Offered is null || !subscription.IsRejected(pair.Key)));

    /// <summary>Whether the client keeps a listener that the subscription lacks. Neither it nor its clusters may be removed.</summary>
    public bool IsKeeping { get; private set; }

    /// <summary>Whether a deny cannot be sent without a certificate, and waits for <see cref="StopWaitingForCertificate"/>.</summary>
    public bool IsDenyWaiting { get; private set; }

    /// <summary>Sets the listeners that the client should have.</summary>
    /// <param name="listeners">Those of the resources, and the dynamic listener.</param>
    public void Update(ResourceSet listeners, ProxyResources resources)
    {
        bool hasChanged = !listeners.Equals(_listeners) || !resources.Withheld.Equals(_withheld);
        (_listeners, _withheld, _isPartial) = (listeners, resources.Withheld, resources.IsPartial);
        if (hasChanged) Track();
        DecideAll();
        Offer();
    }

    /// <summary>Notes the versions in the client's first request for listeners.</summary>
    public void Begin(DeltaRequest request)
    {
        foreach ((string name, string version) in request.InitialVersions) _held[name] = new HeldVersion(version);
    }

    /// <summary>Notes the client's verdict on a response.</summary>
    /// <param name="error">Null if the client has accepted the response.</param>
    public void Complete(DeltaResponse response, string? error)
    {
        foreach (string name in response.Removed) _held.Remove(name);
        foreach (XdsResource sent in response.Resources)
        {
            // Envoy applies the valid listeners of a rejected response, so only a response of its own shows which version it has.
            bool isUnclear = error is not null && response.Resources.Count > 1;
            if (isUnclear || sent.Access is null) _held.Remove(sent.Name);
            else if (error is null) _held[sent.Name] = new HeldVersion(sent.Version, sent.Access);

            if (!_entries.TryGetValue(sent.Name, out Entry? entry)) continue;
            entry.NeedsOwnResponse |= error is not null;
            if (isUnclear) subscription.Forget(sent.Name);
            else if (sent.Version == entry.Attempt.Version)
                (entry.Error, entry.IsRejected) = (error, error is not null || sent.Version != entry.Listener.Version);
        }
    }

    /// <summary>Decides again. Call after each request, which may show what the client enforces.</summary>
    public void Refresh()
    {
        if (DecideAll()) Offer();
    }

    public void StopWaitingForCertificate()
    {
        _isCertificateOverdue = true;
        Refresh();
    }

    /// <summary>Offers the rejected listeners again, because a missing file may have appeared.</summary>
    public void Retry()
    {
        foreach (Entry entry in _entries.Values.Where(static entry => entry.IsRejected))
        {
            (entry.Attempt, entry.Error) = (entry.Listener, null);
            subscription.Forget(entry.Listener.Name);
        }

        Refresh();
    }

    /// <summary>Returns whether the listener was part of a rejected response, and may have a replacement.</summary>
    public bool NeedsOwnResponse(XdsResource listener) => _entries.GetValueOrDefault(listener.Name) is { NeedsOwnResponse: true };

    /// <summary>Returns the removals that the client has yet to get, or null if there are none or a response is in flight.</summary>
    public DeltaChanges? FindRemovals() => _closed.Count > 0 && subscription.InFlight is null
        && _closed.FindAll(name => subscription.FindHeldVersion(name) is not null) is [_, ..] names ? new DeltaChanges([], names) : null;

    private void Track()
    {
        Dictionary<string, XdsResource> guarded = _listeners.Items.Concat(_withheld.Items)
            .Where(static listener => listener.Access is not null || listener.Alternative is not null)
            .DistinctBy(static listener => listener.Name).ToDictionary(static listener => listener.Name);
        foreach (string name in _entries.Keys.Where(name => !guarded.ContainsKey(name))) _entries.Remove(name);
        foreach ((string name, XdsResource listener) in guarded)
        {
            Entry? previous = _entries.GetValueOrDefault(name);
            if (listener.Equals(previous?.Listener)) continue;

            // The new entry needs its own verdict, even if only the access has changed and the version has not.
            if (previous is { IsRejected: true }) subscription.Forget(name);
            _entries[name] = new Entry(listener);
        }
    }

    private void Offer() => subscription.Update(_entries.Values.All(static entry => entry.Listener.Equals(entry.Offered)) ? _listeners
        : new ResourceSet(_listeners.Items.Select(listener => _entries.TryGetValue(listener.Name, out Entry? entry)
            ? entry.Offered : listener).OfType<XdsResource>()));

    /// <returns>Whether the listeners to offer have changed.</returns>
    private bool DecideAll()
    {
        bool hasChanged = false;
        IsKeeping = IsDenyWaiting = false;
        _closed.Clear();
        foreach ((string name, Entry entry) in _entries)
        {
            ListenerAction action = Decide(entry, _held.GetValueOrDefault(name));
            XdsResource? offered = action == ListenerAction.Send ? entry.Attempt : null;
            hasChanged |= offered != entry.Offered;
            entry.Offered = offered;
            IsKeeping |= action == ListenerAction.Keep;
            if (action == ListenerAction.Close) _closed.Add(name);
        }

        if (_isPartial || IsKeeping) CloseFormerListeners();
        return hasChanged;
    }

    private ListenerAction Decide(Entry entry, HeldVersion? held)
    {
        (string name, ListenerAccess? access) = (entry.Listener.Name, entry.Listener.Access);
        if (access is not null) held?.AssumeAccess(access);
        if (_withheld.Items.Contains(entry.Listener))
        {
            if (held is null || !MayAdmitDenied(held, access!)) return ListenerAction.Keep;
            IsDenyWaiting = !_isCertificateOverdue;
            if (IsDenyWaiting) return ListenerAction.Keep;
            Warn(entry, $"removing the listener {name} until the CA has signed its certificate, because it may admit a denied source; "
                + "with dynamic updates (xds.dynamic_updates), a sidecar needs no certificate for a deny");
            return ListenerAction.Close;
        }

        if (access is { Pending.Count: > 0 } && held is not null)
        {
            bool isOutdated = MayAdmitDenied(held, access), losesServices = held.MayServeAny(access.Pending);
            if (losesServices && !isOutdated) return ListenerAction.Keep;
            if (losesServices)
                Warn(entry, $"sending the listener {name} without the services that lack a certificate, to apply a possible deny");
        }

        if (entry.Error is not { } error) return ListenerAction.Send;

        // Envoy continues to use its previous version of a rejected listener.
        bool mustReplace = access is not null && (held is null || MayAdmitDenied(held, access));
        if (Reduce(entry, error, held?.Digest, mustReplace) is { } reduced) (entry.Attempt, entry.Error) = (reduced, null);
        if (entry.Error is null || !mustReplace) return ListenerAction.Send;
        Warn(entry, $"removing the listener {name}, because its rejected change may deny a source");
        return ListenerAction.Close;
    }

    /// <summary>Ordinary removals wait for complete resources, but a listener at a former address must not outlast a deny.</summary>
    private void CloseFormerListeners()
    {
        foreach ((string name, HeldVersion held) in _held)
        {
            if (!held.EnforcesIntentions || _entries.ContainsKey(name)) continue;
            ListenerAccess? access = _entries.Values.FirstOrDefault(static entry => entry.Listener.Access is not null)?.Listener.Access;
            if (access is null || MayAdmitDenied(held, access)) _closed.Add(name);
        }
    }

    /// <summary>
    /// A dynamic listener admits what its separate rules and roots admit, and no caller while it has no rules. Until it has the generation
    /// of its rules, it also serves the open connections of denied sources.
    /// </summary>
    private bool MayAdmitDenied(HeldVersion listener, ListenerAccess access) => listener.MayAdmitDenied(access)
        || (listener.Generation is { } generation && (generation < rollout.ChainGeneration || rollout.MayAdmitDenied(access)
            || (roots.FindHeldVersion(DynamicUpdates.RootsSecret) is { } version && new HeldVersion(version).MayAdmitDenied(access))));

    /// <summary>Returns the rejected attempt without the most likely cause of the error, or null if nothing more can be omitted.</summary>
    /// <param name="reason">Envoy's explanation, which may name a missing file, or the provider of a damaged one.</param>
    /// <param name="mustReplace">Whether even the keys that the client has already loaded may be omitted.</param>
    private XdsResource? Reduce(Entry entry, string reason, AccessDigest? held, bool mustReplace)
    {
        XdsResource rejected = entry.Attempt;
        string[] files = [.. rejected.Access?.KeyFiles ?? []];
        string[] added = [.. files.Where(file => held?.UsesKeyFile(file) != true)];
        string? named = files.Where(file => reason.Contains(file, StringComparison.Ordinal)).MaxBy(static file => file.Length)
            ?? rejected.Access?.Providers.Where(provider => reason.Contains($"Provider '{provider.Name}' in", StringComparison.Ordinal))
                .Select(ChainAccess.GetKeyFile).FirstOrDefault(static file => file.Length > 0);
        if (named is null && rejected.Alternative is { } withoutLogs)
        {
            Warn(entry, $"sending the listener {rejected.Name} without access logs, because the client rejects it");
            return withoutLogs;
        }

        string[] omitted = named is not null ? [named] : added.Length > 0 ? added : files;
        if (omitted.Length == 0 || (!mustReplace && omitted.Except(added).Any())) return null;
        Warn(entry, $"denying the JWTs whose keys are in {string.Join(", ", omitted)}, "
            + $"because the client rejects the listener {rejected.Name}; check the files on the proxy's host");
        return JwtKeyFiles.Omit(rejected, omitted);
    }

    private void Warn(Entry entry, string message)
    {
        if (entry.Warnings.Add(message)) warn(message);
    }

    /// <summary>The state of the current version of a listener.</summary>
    private sealed class Entry(XdsResource listener)
    {
        public XdsResource Listener { get; } = listener;

        /// <summary>The listener, without the parts that the client seems to reject.</summary>
        public XdsResource Attempt { get; set; } = listener;

        /// <summary>Why the client has rejected <see cref="Attempt"/>, or null.</summary>
        public string? Error { get; set; }

        /// <summary>What the subscription has; null if the client keeps or loses its listener.</summary>
        public XdsResource? Offered { get; set; }

        /// <summary>Whether the client has rejected the complete listener.</summary>
        public bool IsRejected { get; set; }

        public bool NeedsOwnResponse { get; set; }

        /// <summary>What has been logged, so that retries do not log it again.</summary>
        public HashSet<string> Warnings => field ??= [];
    }
}

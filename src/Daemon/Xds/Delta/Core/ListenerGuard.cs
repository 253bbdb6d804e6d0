using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>Keeps one client from enforcing outdated intentions after it has rejected a listener.</summary>
/// <remarks>
/// Envoy keeps the previous version of a rejected listener. The guard then offers the listener without its access logs. If Envoy rejects
/// that too, the listener is removed, unless the version that Envoy holds is known to admit no more than the new one.
/// </remarks>
internal sealed class ListenerGuard(DeltaSubscription subscription, Action<string> warn)
{
    private readonly Dictionary<string, Entry> _entries = [];

    /// <summary>The versions that a reconnecting client has reported, until it gets other ones.</summary>
    private readonly Dictionary<string, string> _reported = [];
    private ResourceSet _listeners = ResourceSet.Empty;

    /// <summary>The number of rejected listeners that the subscription does not count, because they were replaced or removed.</summary>
    public int ReplacedCount => _entries.Count == 0 ? 0 : _entries.Count(pair =>
        pair.Value.IsRejected && (pair.Value.Offered is null || !subscription.IsRejected(pair.Key)));

    /// <summary>Sets the listeners that the client should have.</summary>
    public void Update(ResourceSet listeners)
    {
        if (!listeners.Equals(_listeners)) Track(listeners);
        _listeners = listeners;
        Offer();
    }

    /// <summary>Notes the reported versions and the verdict in a request, which the subscription has received.</summary>
    /// <param name="completed">The response that the request acknowledges or rejects, or null.</param>
    public void Receive(DeltaRequest request, DeltaResponse? completed)
    {
        if (request.InitialVersions.Count > 0) _reported.Clear();
        foreach ((string name, string version) in request.InitialVersions) _reported[name] = version;
        foreach (XdsResource sent in completed?.Resources ?? [])
        {
            if (!_entries.TryGetValue(sent.Name, out Entry? entry)) continue;
            if (request.Error is null) Accept(entry, sent);
            // Envoy applies the valid listeners of a rejected response, so only a response of its own tells.
            else if (completed!.Resources.Count > 1) subscription.Forget(sent.Name);
            else if (sent.Equals(entry.Offered)) Replace(entry, sent);
        }
    }

    /// <summary>Offers the rejected listeners again, because a missing file may have appeared.</summary>
    public void Retry()
    {
        Entry[] rejected = [.. _entries.Values.Where(static entry => entry.IsRejected)];
        foreach (Entry entry in rejected)
        {
            entry.Offered = entry.Listener;
            subscription.Forget(entry.Listener.Name);
        }

        if (rejected.Length > 0) Offer();
    }

    /// <summary>Returns the removals that the client has yet to get, or null if there are none or a response is in flight.</summary>
    public DeltaChanges? FindRemovals()
    {
        List<string>? names = null;
        foreach ((string name, Entry entry) in _entries)
        {
            if (entry.Offered is null && subscription.FindHeldVersion(name) is not null) (names ??= []).Add(name);
        }

        return names is null || subscription.InFlight is not null ? null : new DeltaChanges([], names);
    }

    private void Track(ResourceSet listeners)
    {
        Dictionary<string, XdsResource> guarded =
            listeners.Items.Where(static listener => listener.Access is not null).ToDictionary(static listener => listener.Name);
        foreach (string name in _entries.Keys.Where(name => !guarded.ContainsKey(name))) _entries.Remove(name);
        foreach ((string name, XdsResource listener) in guarded)
        {
            Entry? previous = _entries.GetValueOrDefault(name);
            if (listener.Equals(previous?.Listener)) continue;
            bool isHeld = previous is not null && previous.Listener.Version == _reported.GetValueOrDefault(name);
            _entries[name] = new Entry(listener) { Accepted = isHeld ? previous!.Listener.Access : previous?.Accepted };
        }
    }

    private void Offer() => subscription.Update(_entries.Values.All(static entry => entry.Listener.Equals(entry.Offered)) ? _listeners
        : new ResourceSet(_listeners.Items.Select(listener => _entries.TryGetValue(listener.Name, out Entry? entry)
            ? entry.Offered : listener).OfType<XdsResource>()));

    private void Accept(Entry entry, XdsResource accepted)
    {
        entry.Accepted = accepted.Access;
        entry.IsRejected &= !accepted.Equals(entry.Listener);
        _reported.Remove(accepted.Name);
    }

    private void Replace(Entry entry, XdsResource rejected)
    {
        bool isRetry = entry.IsRejected && rejected.Equals(entry.Listener);
        entry.IsRejected = true;
        if (rejected.Alternative is { } withoutLogs)
        {
            if (!isRetry) warn($"sending the listener {rejected.Name} without access logs, because the client rejects it");
            entry.Offered = withoutLogs;
        }
        else if (entry.Accepted?.MayLoseAccess(rejected.Access!) != false)
        {
            if (!entry.WasRemoved) warn($"removing the listener {rejected.Name}, because its rejected change may deny a source");
            (entry.Offered, entry.Accepted, entry.WasRemoved) = (null, null, true);
            _reported.Remove(rejected.Name);
        }
        else
        {
            return;
        }

        Offer();
    }

    /// <summary>The state of the current version of a listener with intentions.</summary>
    private sealed class Entry(XdsResource listener)
    {
        public XdsResource Listener { get; } = listener;

        /// <summary>The listener, its alternative, or null if it is removed.</summary>
        public XdsResource? Offered { get; set; } = listener;

        /// <summary>Whom the version that the client enforces admits; null if that is unknown.</summary>
        public ListenerAccess? Accepted { get; set; }

        public bool IsRejected { get; set; }

        public bool WasRemoved { get; set; }
    }
}

using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>
/// Finds the listeners that a reconnected client holds with outdated intentions, and that cannot be updated until their certificate has
/// been signed.
/// </summary>
internal sealed class WithheldListeners(DeltaSubscription subscription)
{
    /// <summary>Whom each held listener admits; null if its rules are known to have changed before this stream.</summary>
    private readonly Dictionary<string, ListenerAccess?> _held = [];
    private ResourceSet _listeners = ResourceSet.Empty;
    private bool _isRemoving;

    /// <summary>Whether the client has a listener that may admit a source which the current intentions deny.</summary>
    public bool HasOutdated => _listeners.Items.Count > 0 && _listeners.Items.Any(IsOutdated);

    public void Update(ResourceSet listeners)
    {
        _listeners = listeners;
        if (listeners.Items.Count == 0) _isRemoving = false;
        foreach (XdsResource listener in listeners.Items)
        {
            if (subscription.FindHeldVersion(listener.Name) is { } version)
                _held.TryAdd(listener.Name, listener.HasOtherRulesThan(version) ? null : listener.Access);
        }
    }

    /// <summary>Stops waiting for the certificate, so that the outdated listeners are removed from now on.</summary>
    public void StartRemoving() => _isRemoving = true;

    /// <summary>Returns the removals that the client has yet to get, or null if there are none or a response is in flight.</summary>
    public DeltaChanges? FindRemovals() => _isRemoving && subscription.InFlight is null && HasOutdated
        ? new DeltaChanges([], [.. _listeners.Items.Where(IsOutdated).Select(static listener => listener.Name)]) : null;

    private bool IsOutdated(XdsResource listener) => subscription.FindHeldVersion(listener.Name) is { } version
        && (_held.GetValueOrDefault(listener.Name)?.MayLoseAccess(listener.Access!) ?? listener.HasOtherRulesThan(version));
}

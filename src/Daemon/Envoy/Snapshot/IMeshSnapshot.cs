namespace Consul.Fast.Daemon.Envoy.Snapshot;

/// <summary>The data from which xDS resources are generated, as one ACL token may read it. Whatever is read is also watched.</summary>
internal interface IMeshSnapshot
{
    MeshAgent Agent { get; }

    /// <returns>Null until the value has been loaded. If the servers become unreachable, the last value stays.</returns>
    /// <exception cref="ResourceException">A derived value could not be computed.</exception>
    T? Get<T>(MeshQuery<T> query)
        where T : class;

    /// <summary>Returns whether a source has no value because it is denied or invalid, rather than loading or unreachable.</summary>
    bool IsRejected<T>(MeshQuery<T> query)
        where T : class;

    /// <summary>Reports a setting that is ignored or adjusted. A warning is logged once, not for every computation.</summary>
    void Warn(string message);
}

/// <summary>The settings of the local agent that affect resources.</summary>
/// <param name="Domain">The DNS domain, with its trailing dot.</param>
/// <param name="AltDomain">Empty if there is none.</param>
/// <param name="IntentionsAllowByDefault">Whether a connection that matches no intention is allowed.</param>
internal sealed record MeshAgent(
    string Datacenter, string Domain, string AltDomain, string AdvertiseAddress, bool ConnectEnabled, bool IntentionsAllowByDefault,
    bool SupportsIPv6)
{
    /// <summary>The default of a sidecar's <c>envoy_dynamic_updates</c>.</summary>
    public bool UsesDynamicUpdates { get; init; }
}

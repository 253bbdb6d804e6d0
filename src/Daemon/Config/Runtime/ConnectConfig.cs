using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Connect (service mesh) settings.</summary>
internal sealed record ConnectConfig
{
    /// <summary>If false, RPCs for certificates, intentions and discovery chains are rejected.</summary>
    public bool Enabled { get; init; }

    /// <summary>Whether a server manages cluster peerings, and connects to its peers.</summary>
    public bool PeeringEnabled { get; init; }

    /// <summary>Whether config entries apply to this agent's proxies and gateways.</summary>
    public bool UsesCentralSettings { get; init; } = KeyDefaults.Flag("enable_central_service_config");

    /// <summary>Whether connections that match no intention are allowed; null if the ACL default policy decides.</summary>
    public bool? AllowsByDefault { get; init; }

    /// <summary>The default of <c>envoy_dynamic_updates</c> for the sidecars that this agent serves.</summary>
    public bool UsesDynamicUpdates { get; init; }

    /// <summary>The CA provider; empty for the built-in CA.</summary>
    public string CaProvider { get; init; } = "";

    /// <summary>The raw CA configuration. Takes effect only if the cluster has no CA configuration yet.</summary>
    public FreeMap? CaConfig { get; init; }
}

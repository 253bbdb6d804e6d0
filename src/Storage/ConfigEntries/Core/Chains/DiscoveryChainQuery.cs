namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>The input for compiling a discovery chain: the service and the caller's overrides.</summary>
/// <param name="Service">The service whose chain is compiled.</param>
/// <param name="Datacenter">The default datacenter for targets that do not specify one.</param>
/// <param name="UsedIn">The caller's datacenter.</param>
public sealed record DiscoveryChainQuery(string Service, string Datacenter, string UsedIn, string TrustDomain)
{
    /// <summary>Empty to use the value from the config entries. The same applies to <c>OverrideProtocol</c>.</summary>
    public string OverrideMeshGateway { get; init; } = "";

    public string OverrideProtocol { get; init; } = "";

    /// <summary>Zero to use the value from the config entries.</summary>
    public long OverrideConnectTimeoutNs { get; init; }

    /// <summary>
    /// Selects the format of Consul 1.11 and later: IDs include the partition, and the chain has the fields that describe its entries.
    /// </summary>
    public bool HasPartitions { get; init; }
}

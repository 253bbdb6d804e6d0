using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>A mutable discovery chain target, used during compilation.</summary>
/// <param name="peer">Empty for a service of this cluster.</param>
internal sealed class ChainTarget(
    string service, string subset, string @namespace, string datacenter, string peer, DiscoveryChainQuery query)
{
    public const string DefaultPartition = "default";

    public string Id => field ??= peer.Length > 0 ? $"{service}.{@namespace}.{DefaultPartition}.external.{peer}"
        : query.HasPartitions ? $"{Prefix}.{DefaultPartition}.{datacenter}" : $"{Prefix}.{datacenter}";

    public bool IsOfPeer => peer.Length > 0;

    public string Service => service;

    public string ServiceSubset => subset;

    public string Namespace => @namespace;

    public string Datacenter => datacenter;

    public MeshGatewayConfig MeshGateway { get; set; } = MeshGatewayConfig.None;

    public ServiceResolverSubset Subset { get; set; } = ServiceResolverSubset.None;

    public long ConnectTimeoutNs { get; set; }

    public bool External { get; set; }

    /// <summary>Null to use the target's default mesh SNI.</summary>
    public string? Sni { get; set; }

    private string Prefix => subset.Length == 0 ? $"{service}.{@namespace}" : $"{subset}.{service}.{@namespace}";

    public DiscoveryTarget ToDiscoveryTarget()
    {
        string name = IsOfPeer ? "" : $"{Prefix}.{datacenter}.internal.{query.TrustDomain}";
        return new DiscoveryTarget
        {
            Id = Id,
            Service = service,
            ServiceSubset = subset,
            Namespace = @namespace,
            Partition = query.HasPartitions ? DefaultPartition : "",
            Datacenter = datacenter,
            Peer = peer,
            MeshGateway = MeshGateway,
            Subset = Subset,
            ConnectTimeoutNs = ConnectTimeoutNs,
            External = External,
            Sni = Sni ?? name,
            Name = name,
        };
    }
}

using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>A mutable discovery chain target, used during compilation.</summary>
internal sealed class ChainTarget(string service, string subset, string place, string datacenter, string trustDomain)
{
    public string Id { get; } = subset.Length == 0 ? $"{service}.{place}.{datacenter}" : $"{subset}.{service}.{place}.{datacenter}";

    public string Service => service;

    public string ServiceSubset => subset;

    public string Namespace => place;

    public string Datacenter => datacenter;

    public MeshGatewayConfig MeshGateway { get; set; } = MeshGatewayConfig.None;

    public ServiceResolverSubset Subset { get; set; } = ServiceResolverSubset.None;

    public long ConnectTimeoutNs { get; set; }

    public bool External { get; set; }

    /// <summary>Null to use the target's default mesh SNI.</summary>
    public string? Sni { get; set; }

    public DiscoveryTarget ToDiscoveryTarget()
    {
        string name = $"{Id}.internal.{trustDomain}";
        return new DiscoveryTarget
        {
            Id = Id,
            Service = service,
            ServiceSubset = subset,
            Namespace = place,
            Datacenter = datacenter,
            MeshGateway = MeshGateway,
            Subset = Subset,
            ConnectTimeoutNs = ConnectTimeoutNs,
            External = External,
            Sni = Sni ?? name,
            Name = name,
        };
    }
}

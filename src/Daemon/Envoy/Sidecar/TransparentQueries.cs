using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>The virtual IPs in the tagged addresses of a service's proxies, sorted.</summary>
internal sealed record VirtualIpsQuery(string Service, string Datacenter) : DerivedQuery<ValueList<string>>
{
    public override ValueList<string> Compute(IMeshSnapshot snapshot) => new(
        (snapshot.Get(new InstancesQuery(Service, Datacenter, Connect: true)) ?? [])
        .SelectMany(instance => FindAddresses(instance.Service)).Distinct().Order(StringComparer.Ordinal));

    private IEnumerable<string> FindAddresses(NodeService proxy) =>
        from tagged in proxy.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty
        where tagged.Key is "virtual" or VirtualIpTags.Own || tagged.Key == VirtualIpTags.GatewayPrefix + Service
        select tagged.Value.Address;
}

/// <summary>The addresses of the instances that applications may dial directly.</summary>
internal sealed record DialedInstancesQuery(InstancesQuery Instances) : DerivedQuery<ValueList<DialedInstance>>
{
    public override ValueList<DialedInstance> Compute(IMeshSnapshot snapshot) => new(
        from instance in snapshot.Get(Instances) ?? []
        where instance.Service.Proxy.TransparentProxy.DialedDirectly
        let address = LbEndpoint.From(instance, wan: instance.Node.Datacenter != snapshot.Agent.Datacenter).Address
        select new DialedInstance(address, instance.Service.Address.Length > 0 ? instance.Service.ModifyIndex : instance.Node.ModifyIndex));
}

/// <param name="Index">The Raft index at which the address was last registered.</param>
internal readonly record struct DialedInstance(string Address, ulong Index);

using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>The assignment of one resolver of a discovery chain, with one priority per target.</summary>
/// <param name="Targets">The primary target, followed by the failover targets.</param>
internal sealed record ChainAssignmentQuery(string Cluster, ValueList<DiscoveryTarget> Targets) : DerivedQuery<XdsResource>
{
    public override XdsResource? Compute(IMeshSnapshot snapshot)
    {
        IEnumerable<LbEndpoint>?[] groups =
        [
            .. Targets.Select((target, position) => ChainEndpoints.Load(snapshot, target)
                ?.Select(endpoint => endpoint with { FailoverTarget = position > 0 ? ChainEndpoints.GetLabel(target) : null })),
        ];

        // An unreachable failover datacenter must not hold back the primary target.
        return groups is [null, ..] ? null : Assignments.Create(snapshot, Cluster, [.. groups.OfType<IEnumerable<LbEndpoint>>()]);
    }
}

/// <summary>The first target that has a healthy instance, or else the primary target.</summary>
internal sealed record ActiveTargetQuery(ValueList<DiscoveryTarget> Targets) : DerivedQuery<DiscoveryTarget>
{
    public override DiscoveryTarget Compute(IMeshSnapshot snapshot)
    {
        // Loading every target, with its gateways, keeps the data ready for a failover.
        DiscoveryTarget[] healthy =
        [
            .. Targets.Where(target => ChainEndpoints.Load(snapshot, target) is not null
                && ChainEndpoints.LoadInstances(snapshot, target)!.Any(static endpoint => endpoint.IsHealthy)),
        ];
        return healthy is [var first, ..] ? first : Targets[0];
    }
}

/// <summary>Finds the endpoints of discovery chain targets.</summary>
internal static class ChainEndpoints
{
    public static InstancesQuery QueryInstances(DiscoveryTarget target) =>
        new(target.Service, target.Datacenter, Connect: true, target.Subset.Filter);

    /// <summary>Names a failover target within its cluster. Unlike the target's ID, the label is the same on every server.</summary>
    public static string GetLabel(DiscoveryTarget target) => $"{target.ServiceSubset}.{target.Service}.{target.Datacenter}".TrimStart('.');

    public static bool UsesMeshGateway(DiscoveryTarget target) => target.MeshGateway.Mode is "local" or "remote";

    /// <summary>Returns the target's instances, or the mesh gateways that lead to them. Null until they have been loaded.</summary>
    public static IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot, DiscoveryTarget target)
    {
        IEnumerable<LbEndpoint>? instances = LoadInstances(snapshot, target);
        if (!UsesMeshGateway(target)) return instances;

        string local = snapshot.Agent.Datacenter;
        IReadOnlyList<CheckServiceNode>? gateways =
            snapshot.Get(new MeshGatewaysQuery(target.MeshGateway.Mode == "local" ? local : target.Datacenter));
        if (instances is null || gateways is null) return null;

        bool hasHealthyInstance = instances.Any(static endpoint => endpoint.IsHealthy);
        return LbEndpoint.From(gateways, local).Select(gateway => gateway with { IsHealthy = hasHealthyInstance });
    }

    public static IEnumerable<LbEndpoint>? LoadInstances(IMeshSnapshot snapshot, DiscoveryTarget target) =>
        snapshot.Get(QueryInstances(target)) is { } instances
            ? LbEndpoint.From(instances, snapshot.Agent.Datacenter, target.Subset.OnlyPassing) : null;
}

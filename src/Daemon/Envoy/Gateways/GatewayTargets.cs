using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>
/// The endpoints of a cluster of a mesh or terminating gateway. As a query, a target returns only the summary that the cluster depends on,
/// so that most endpoint changes regenerate nothing but the assignment.
/// </summary>
internal abstract record GatewayTarget : DerivedQuery<TargetSummary>
{
    protected virtual bool AllowsHostnames => true;

    /// <returns>Null until the endpoints have been loaded.</returns>
    public abstract IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot);

    public sealed override TargetSummary? Compute(IMeshSnapshot snapshot)
    {
        if (Load(snapshot)?.ToArray() is not { } endpoints) return null;
        LbEndpoint? hostname = endpoints.Where(endpoint => AllowsHostnames && !Addresses.IsIp(endpoint.Address))
            .OrderBy(static endpoint => !endpoint.IsHealthy).Cast<LbEndpoint?>().FirstOrDefault();
        return new(endpoints.Length == 0, hostname, hostname is { } used && endpoints.Any(endpoint => endpoint.Address != used.Address));
    }
}

/// <param name="Hostname">If any endpoint has a host name, the first such endpoint that is healthy, or else the first.</param>
/// <param name="HasOtherAddresses">Whether an endpoint has an address other than that host name.</param>
internal sealed record TargetSummary(bool IsEmpty, LbEndpoint? Hostname, bool HasOtherAddresses);

internal sealed record GatewayAssignmentQuery(string Cluster, GatewayTarget Target) : DerivedQuery<XdsResource>
{
    public override XdsResource? Compute(IMeshSnapshot snapshot) =>
        Target.Load(snapshot) is { } endpoints ? Assignments.Create(snapshot, Cluster, endpoints) : null;
}

/// <summary>Instances in the local datacenter.</summary>
internal sealed record ServiceTarget(InstancesQuery Instances, bool OnlyPassing = false) : GatewayTarget
{
    /// <summary>A mesh gateway uses the same proxies as the sidecars do, which ignore host names.</summary>
    protected override bool AllowsHostnames => !Instances.Connect;

    public override IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot) =>
        snapshot.Get(Instances)?.Select(instance => LbEndpoint.From(instance, wan: false, OnlyPassing));
}

/// <summary>The mesh gateways of another datacenter.</summary>
/// <param name="UsesFederationStates">
/// Also reads the federation states, and uses the newer list. If RPCs pass through the gateways, the other datacenter's catalog is
/// unreachable after its gateways have moved.
/// </param>
internal sealed record DatacenterTarget(string Datacenter, bool UsesFederationStates) : GatewayTarget
{
    public override IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot)
    {
        IReadOnlyList<CheckServiceNode>? gateways = snapshot.Get(new MeshGatewaysQuery(Datacenter));
        if (UsesFederationStates && snapshot.Get(new FederatedGatewaysQuery())?.DatacenterNodes is { } states
            && states.TryGetValue(Datacenter, out IReadOnlyList<FederationGateway>? state))
        {
            CheckServiceNode[] federated =
            [
                .. from gateway in state ?? []
                   where gateway is { Node: not null, Service: not null }
                   select new CheckServiceNode(gateway.Node!, gateway.Service!, [.. (gateway.Checks ?? []).OfType<HealthCheck>()]),
            ];
            if (gateways is null || FindLastIndex(federated) > FindLastIndex(gateways)) gateways = federated;
        }

        return gateways?.Select(static gateway => LbEndpoint.From(gateway, wan: true));
    }

    private static ulong FindLastIndex(IEnumerable<CheckServiceNode> gateways) =>
        gateways.Select(static gateway => gateway.Service.ModifyIndex).DefaultIfEmpty().Max();
}

/// <summary>The local servers, regardless of their health, which the servers of other datacenters determine for themselves.</summary>
/// <param name="Node">The name of one server, or empty for all.</param>
internal sealed record ServerTarget(string Node = "") : GatewayTarget
{
    public static InstancesQuery QueryServers(IMeshSnapshot snapshot) => new("consul", snapshot.Agent.Datacenter, Connect: false);

    public override IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot) => snapshot.Get(QueryServers(snapshot))
        ?.Where(server => Node.Length == 0 || server.Node.Name == Node)
        .Select(static server => LbEndpoint.From(server, wan: false) with { IsHealthy = true });
}

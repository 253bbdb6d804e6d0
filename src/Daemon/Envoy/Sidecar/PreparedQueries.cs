using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>The assignment for the results of a prepared query.</summary>
internal sealed record PreparedAssignmentQuery(string Cluster, PreparedInstancesQuery Query) : DerivedQuery<XdsResource>
{
    public override XdsResource? Compute(IMeshSnapshot snapshot) => snapshot.Get(Query) is { } instances
        ? Assignments.Create(snapshot, Cluster, [LbEndpoint.From(instances, snapshot.Agent.Datacenter)]) : null;
}

/// <summary>The SPIFFE IDs of the services that a prepared query returns, sorted.</summary>
internal sealed record PreparedIdentitiesQuery(PreparedInstancesQuery Query, string TrustDomain) : DerivedQuery<ValueList<string>>
{
    public override ValueList<string> Compute(IMeshSnapshot snapshot)
    {
        IEnumerable<string> identities =
            from instance in snapshot.Get(Query) ?? []
            let service = instance.Service.Connect.Native ? instance.Service.Service : instance.Service.Proxy.DestinationServiceName
            select new SpiffeService(TrustDomain, instance.Node.Datacenter, service).ToString();
        return new(identities.Distinct().Order(StringComparer.Ordinal));
    }
}

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The number of instances of each kind in one version of the services table. Immutable.</summary>
/// <param name="Mesh">The count for each kind in <see cref="ServiceKinds.InMesh"/>.</param>
/// <param name="Billable">The typical instances, except the servers' own.</param>
internal sealed record InstanceCounts(ByteMap<NodeService> Services, IReadOnlyDictionary<string, int> Mesh, int ApiGateways, int Billable)
{
    public static readonly InstanceCounts Empty =
        new(ByteMap<NodeService>.Empty, ServiceKinds.InMesh.ToDictionary(static kind => kind, static _ => 0), 0, 0);

    /// <summary>Derives the counts of another version from its differences to this one.</summary>
    public InstanceCounts Update(ByteMap<NodeService> services)
    {
        if (ReferenceEquals(Services, services)) return this;
        var mesh = new Dictionary<string, int>(Mesh);
        (int apiGateways, int billable) = (ApiGateways, Billable);
        foreach (ByteMapChange<NodeService> change in ByteMapDiff.Compare(Services, services))
        {
            if (change.Before is { } before) Add(before, -1);
            if (change.After is { } after) Add(after, 1);
        }

        return new InstanceCounts(services, mesh, apiGateways, billable);

        void Add(NodeService instance, int amount)
        {
            if (mesh.TryGetValue(instance.Kind, out int count)) mesh[instance.Kind] = count + amount;
            if (instance.Connect.Native) mesh[ServiceKinds.ConnectNative] += amount;
            if (instance.Kind == ServiceKinds.ApiGateway) apiGateways += amount;
            else if (instance is { Kind: "", Service: not GatewayServices.Consul }) billable += amount;
        }
    }
}

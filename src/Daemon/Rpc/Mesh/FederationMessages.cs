using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Reads a datacenter's federation state, from that datacenter or any other.</summary>
[ConsulStruct]
public sealed class FederationStateQuery : QueryRequest
{
    [Field("TargetDatacenter")]
    public override string Datacenter { get => base.Datacenter; set => base.Datacenter = value; }

    /// <summary>The datacenter whose federation state is read.</summary>
    [Field("Datacenter")]
    public string Subject { get; set; } = "";
}

/// <summary>Mesh gateways by datacenter.</summary>
[ConsulStruct(IsReply = true)]
public sealed record DatacenterIndexedCheckServiceNodes(SortedMap<IReadOnlyList<FederationGateway>?>? DatacenterNodes)
{
    /// <summary>Applies ACL filtering. Datacenters with no visible gateways are omitted.</summary>
    internal static DatacenterIndexedCheckServiceNodes Shown(ReplyFilter filter, DatacenterIndexedCheckServiceNodes found)
    {
        if (filter.Authorizer.ReadsCatalog || found.DatacenterNodes is not { } all) return found;
        return new(SortedMap<IReadOnlyList<FederationGateway>?>.Create(
            from datacenter in all
            let shown = (datacenter.Value ?? []).Where(gateway => MayRead(filter, gateway)).ToArray()
            where shown.Length > 0
            select KeyValuePair.Create(datacenter.Key, (IReadOnlyList<FederationGateway>?)shown)));
    }

    private static bool MayRead(ReplyFilter filter, FederationGateway gateway) =>
        filter.Node(gateway.Node?.Name ?? "") && filter.Service(gateway.Service?.Service ?? "");
}

using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>What a datacenter tells of its mesh gateways, asked of this or another datacenter.</summary>
[ConsulStruct]
public sealed class FederationStateQuery : QueryRequest
{
    [Field("TargetDatacenter")]
    public override string Datacenter { get => base.Datacenter; set => base.Datacenter = value; }

    /// <summary>The datacenter that tells it.</summary>
    [Field("Datacenter")]
    public string Subject { get; set; } = "";
}

/// <summary>Mesh gateways by datacenter.</summary>
[ConsulStruct(IsReply = true)]
public sealed record DatacenterIndexedCheckServiceNodes(SortedMap<IReadOnlyList<FederationGateway>?>? DatacenterNodes)
{
    /// <summary>A datacenter of which nothing may be seen is left out.</summary>
    internal static DatacenterIndexedCheckServiceNodes Shown(ReplyFilter filter, DatacenterIndexedCheckServiceNodes found)
    {
        if (filter.Rights.ReadsCatalog || found.DatacenterNodes is not { } all) return found;
        return new(SortedMap<IReadOnlyList<FederationGateway>?>.Create(
            from datacenter in all
            let shown = (datacenter.Value ?? []).Where(gateway => MayRead(filter, gateway)).ToArray()
            where shown.Length > 0
            select KeyValuePair.Create(datacenter.Key, (IReadOnlyList<FederationGateway>?)shown)));
    }

    private static bool MayRead(ReplyFilter filter, FederationGateway gateway) =>
        filter.Node(gateway.Node?.Name ?? "") && filter.Service(gateway.Service?.Service ?? "");
}

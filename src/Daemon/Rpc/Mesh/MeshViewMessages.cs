using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The upstreams and downstreams of a service.</summary>
/// <param name="FilteredByAcls">Whether ACLs hid some of the results.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedServiceTopology(
    [property: Field("FilteredByACLs")] bool FilteredByAcls, ServiceTopology? ServiceTopology)
{
    internal static IndexedServiceTopology Shown(ReplyFilter filter, IndexedServiceTopology found)
    {
        if (found.ServiceTopology is not { } all) return found;
        IReadOnlyList<CheckServiceNode> upstreams = filter.Instances(all.Upstreams);
        IReadOnlyList<CheckServiceNode> downstreams = filter.Instances(all.Downstreams);
        return ReferenceEquals(upstreams, all.Upstreams) && ReferenceEquals(downstreams, all.Downstreams)
            ? found
            : new(found.FilteredByAcls || filter.HasHidden, all with { Upstreams = upstreams, Downstreams = downstreams });
    }
}

/// <summary>
/// A service behind a gateway, with one of its instances. If the service has no instances, only <c>GatewayService</c> is set.
/// </summary>
[ConsulStruct]
public sealed record ServiceInfo(
    Node? Node, NodeService? Service, [property: Field(EmptyAsNil = true)] IReadOnlyList<HealthCheck>? Checks,
    GatewayService? GatewayService)
{
    internal static IReadOnlyList<ServiceInfo> Shown(ReplyFilter filter, IReadOnlyList<ServiceInfo> rows) => filter.Keep(
        rows.Count == 0 ? rows
            : [.. rows.Select(static row => row.Checks is null ? row : row with { Checks = CheckCredentials.Hide(row.Checks) })],
        static (filter, row) => GatewayLinks.MayRead(filter, row.GatewayService) && (row.Node is null || filter.Node(row.Node.Name)),
        "service",
        static row => row.GatewayService?.Service ?? "");
}

/// <summary>The exported mesh services, by the name of the cluster peer.</summary>
[ConsulStruct(IsReply = true)]
public sealed record IndexedExportedServiceList(SortedMap<IReadOnlyList<ServiceName>?>? Services)
{
    /// <summary>Applies ACL filtering. Peers with no visible services are omitted.</summary>
    internal static IndexedExportedServiceList Shown(ReplyFilter filter, IndexedExportedServiceList found)
    {
        if (filter.Authorizer.ReadsServices || found.Services is not { } all) return found;
        return new(SortedMap<IReadOnlyList<ServiceName>?>.Create(
            from peer in all
            let shown = filter.ServiceNames(peer.Value ?? [])
            where shown.Count > 0
            select KeyValuePair.Create(peer.Key, (IReadOnlyList<ServiceName>?)shown)));
    }
}

/// <summary>ACL filters for the links between gateways and services.</summary>
internal static class GatewayLinks
{
    public static bool MayRead(ReplyFilter filter, GatewayService? link) =>
        link is null || (filter.Service(link.Gateway) && filter.Service(link.Service));

    /// <summary>Filters the links of one gateway. The caller is already known to have read permission on the gateway.</summary>
    public static IReadOnlyList<GatewayService> ForOne(ReplyFilter filter, IReadOnlyList<GatewayService> links) => filter.Keep(
        links, static (filter, link) => filter.Authorizer.MayRead(AccessResource.Service, link.Service), "service",
        static link => link.Service);

    public static IReadOnlyList<GatewayService> ForAll(ReplyFilter filter, IReadOnlyList<GatewayService> links) => filter.Keep(
        links, static (filter, link) => MayRead(filter, link), "service", static link => link.Service);
}

using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The gateway and service topology methods of the <c>Internal</c> and <c>Catalog</c> services.</summary>
internal static class MeshViewMethods
{
    /// <summary>Lists the services behind a gateway.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<GatewayService>> GatewayServices = new(
        "Catalog.GatewayServices", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Services", GatewayServiceCodec.Write, GatewayServiceCodec.Read))
    {
        Access = new("service:read") { Allows = MayRead, Filter = GatewayLinks.ForOne },
    };

    /// <summary>Lists the services behind a gateway, with their instances.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceInfo>> GatewayServiceDump = new(
        "Internal.GatewayServiceDump", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Dump", ServiceInfoCodec.Write, ServiceInfoCodec.Read))
    {
        Access = new("service:read, node:read") { Allows = MayRead, Filter = ServiceInfo.Shown },
    };

    /// <summary>Lists the instances of the gateways of one kind that link a service or a destination.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>> ServiceGateways = new(
        "Internal.ServiceGateways", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Nodes", CheckServiceNodeCodec.Write, CheckServiceNodeCodec.Read))
    {
        Access = new("service:read, node:read") { Allows = MayRead, Filter = static (filter, instances) => filter.Instances(instances) },
    };

    /// <summary>Lists the intentions for the services behind a gateway.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IndexedIntentions> GatewayIntentions = new(
        "Internal.GatewayIntentions", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        IndexedIntentionsCodec.WriteReply, IndexedIntentionsCodec.ReadReply)
    {
        Access = new("service:read, intention:read")
        {
            Allows = static (authorizer, request) =>
                (request.Match?.Entries ?? []).All(entry => authorizer.MayRead(AccessResource.Service, entry.Name)),
            Filter = IntentionAuthorization.Shown,
        },
    };

    public static readonly ServiceMethod<ServiceSpecificRequest, IndexedServiceTopology> ServiceTopology = new(
        "Internal.ServiceTopology", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        IndexedServiceTopologyCodec.WriteReply, IndexedServiceTopologyCodec.ReadReply)
    {
        Access = new("service:read, node:read") { Allows = MayRead, Filter = IndexedServiceTopology.Shown },
    };

    /// <summary>Lists the services that intentions allow a service to connect to. Transparent proxies need this list.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceName>> IntentionUpstreams =
        AllowedUpstreams("Internal.IntentionUpstreams");

    /// <summary>Like <see cref="IntentionUpstreams"/>, for the destinations that <c>service-defaults</c> entries define.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceName>> IntentionUpstreamsDestination =
        AllowedUpstreams("Internal.IntentionUpstreamsDestination");

    /// <summary>Lists the imported mesh services, of all cluster peers.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<PeeredServiceName>> PeeredUpstreams = new(
        "Internal.PeeredUpstreams", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Services", PeeredServiceNameCodec.Write, PeeredServiceNameCodec.Read))
    {
        Access = new("service:write") { Allows = static (authorizer, _) => authorizer.MayWriteAny(AccessResource.Service) },
        Redirect = PrimaryRouting.Mesh,
    };

    /// <summary>Lists the exported services that a mesh gateway has to serve, by cluster peer.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IndexedExportedServiceList> ExportedPeeredServices = new(
        "Internal.ExportedPeeredServices", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        IndexedExportedServiceListCodec.WriteReply, IndexedExportedServiceListCodec.ReadReply)
    {
        Access = new("service:read") { Filter = IndexedExportedServiceList.Shown },
    };

    /// <summary>Lists the local services that are exported to the cluster peer that the request names.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ServiceName>> ExportedServicesForPeer = new(
        "Internal.ExportedServicesForPeer", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Services", ServiceNameCodec.Write, ServiceNameCodec.Read))
    {
        Access = new("service:read or mesh:write")
        {
            Filter = static (filter, services) =>
                filter.Authorizer.MayWrite(AccessResource.Mesh) ? services : filter.ServiceNames(services),
        },
        Check = static request => request.PeerName.Length == 0 ? "must provide PeerName" : null,
        MatchesPeer = PeerLookups.IsNeverIgnored,
    };

    private static ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceName>> AllowedUpstreams(string name) => new(
        name, MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Services", ServiceNameCodec.Write, ServiceNameCodec.Read))
    {
        Access = new("service:read") { Filter = static (filter, services) => filter.ServiceNames(services) },
        Redirect = PrimaryRouting.Mesh,
    };

    private static bool MayRead(Authorizer authorizer, ServiceSpecificRequest request) =>
        authorizer.MayRead(AccessResource.Service, request.ServiceName);
}

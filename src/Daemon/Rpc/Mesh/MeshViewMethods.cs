using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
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

    /// <summary>Lists the services imported from cluster peers. There are none, so the reply has only the query metadata.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, bool> PeeredUpstreams = new(
        "Internal.PeeredUpstreams", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Metadata)
    {
        Access = new("service:write") { Allows = static (authorizer, _) => authorizer.MayWriteAny(AccessResource.Service) },
        Redirect = PrimaryRouting.Mesh,
    };

    /// <summary>
    /// Lists the exported services by cluster peer. There are none, but an agent of a newer Consul configures no mesh gateway until it has
    /// this reply.
    /// </summary>
    public static readonly ServiceMethod<DcSpecificRequest, bool> ExportedPeeredServices =
        NoExports("Internal.ExportedPeeredServices", ReplyForm.NoItems("Services", isMap: true));

    /// <summary>Lists the services that are exported to one cluster peer. There are none.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, bool> ExportedServicesForPeer =
        NoExports("Internal.ExportedServicesForPeer", ReplyForm.NoItems("Services", isMap: false));

    /// <summary>Declares a method whose list is always empty, and therefore discloses nothing.</summary>
    private static ServiceMethod<DcSpecificRequest, bool> NoExports(string name, ReplyForm<bool> reply) => new(
        name, MethodRoute.Read, RpcScheduling.ThreadPool, DcSpecificRequestCodec.Write, ReadExportsRequest, reply)
    {
        Access = new("any valid token") { Allows = static (_, _) => true },
    };

    /// <summary>Here a peer's name selects local services, not the peer's catalog, so it is no reason to reject the request.</summary>
    private static DcSpecificRequest ReadExportsRequest(ref MsgPackReader reader)
    {
        DcSpecificRequest request = DcSpecificRequestCodec.Read(ref reader);
        request.NamesPeer = false;
        return request;
    }

    private static ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceName>> AllowedUpstreams(string name) => new(
        name, MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Services", ServiceNameCodec.Write, ServiceNameCodec.Read))
    {
        Access = new("service:read")
        {
            Filter = static (filter, services) => filter.Keep(
                services, static (filter, service) => filter.Service(service.Name), "service", static service => service.Name),
        },
        Redirect = PrimaryRouting.Mesh,
    };

    private static bool MayRead(Authorizer authorizer, ServiceSpecificRequest request) =>
        authorizer.MayRead(AccessResource.Service, request.ServiceName);
}

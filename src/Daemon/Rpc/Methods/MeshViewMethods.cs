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
        Access = new("service:read") { Allows = MayRead, Filter = GatewayLinks.OfOne },
    };

    /// <summary>Lists the services behind a gateway, with their instances.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceInfo>> GatewayServiceDump = new(
        "Internal.GatewayServiceDump", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Dump", ServiceInfoCodec.Write, ServiceInfoCodec.Read))
    {
        Access = new("service:read, node:read") { Allows = MayRead, Filter = ServiceInfo.Shown },
    };

    /// <summary>Lists the intentions for the services behind a gateway.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IndexedIntentions> GatewayIntentions = new(
        "Internal.GatewayIntentions", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        IndexedIntentionsCodec.WriteReply, IndexedIntentionsCodec.ReadReply)
    {
        Access = new("service:read, intention:read")
        {
            Allows = static (rights, request) =>
                (request.Match?.Entries ?? []).All(entry => rights.MayRead(AccessResource.Service, entry.Name)),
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
        Access = new("service:write") { Allows = static (rights, _) => rights.MayWriteAny(AccessResource.Service) },
        Place = PrimaryRouting.Mesh,
    };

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
        Place = PrimaryRouting.Mesh,
    };

    private static bool MayRead(Authorizer rights, ServiceSpecificRequest request) =>
        rights.MayRead(AccessResource.Service, request.ServiceName);
}

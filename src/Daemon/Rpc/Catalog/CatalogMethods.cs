using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Catalog</c> RPC service.</summary>
internal static class CatalogMethods
{
    /// <summary>Each check that omits its node gets the node's name, so a small request could expand to gigabytes.</summary>
    private const long CopiedNodeNameMax = 16 << 20;

    public static readonly WriteMethod<RegisterRequest, bool> Register = new(
        "Catalog.Register", RpcScheduling.Inline, RegisterRequestCodec.Write, RegisterRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("node:write, service:write") { IsByService = true },
        Check = static request => request.NamesPeer ? "cannot register requests with PeerName in them" : CheckExpansion(request),
        Audit = static (log, request, _) =>
        {
            log.Add("register", "node", request.Node);
            if (request.Service is { } service) log.AddService("register", service, request.Node);
            if (request.Check is { } single) log.AddCheck("register", single, request.Node);
            foreach (HealthCheck check in request.Checks ?? []) log.AddCheck("register", check, request.Node);
        },
    };

    public static readonly WriteMethod<DeregisterRequest, bool> Deregister = new(
        "Catalog.Deregister", RpcScheduling.Inline, DeregisterRequestCodec.Write, DeregisterRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("node:write or service:write") { IsByService = true },
        Check = static request => request.PeerName.Length > 0 ? "cannot deregister requests with PeerName in them" : null,
        Audit = static (log, request, _) =>
        {
            if (request.ServiceId.Length > 0) log.Add("deregister", "service", request.ServiceId, request.Node);
            else if (request.CheckId.Length > 0) log.Add("deregister", "check", request.CheckId, request.Node);
            else log.Add("deregister", "node", request.Node);
        },
    };

    public static readonly ServiceMethod<DatacentersRequest, IReadOnlyList<string>> ListDatacenters = new(
        "Catalog.ListDatacenters", MethodRoute.Anywhere, RpcScheduling.Inline,
        DatacentersRequestCodec.Write, DatacentersRequestCodec.Read, ReplyForm.Texts)
    {
        Access = new("none") { IsOpen = true },
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<Node>> ListNodes = new(
        "Catalog.ListNodes", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.SharedList("Nodes", NodeCodec.Write, NodeCodec.Read))
    {
        Access = new("node:read") { HasImportRule = true, Filter = static (filter, nodes) => filter.Nodes(nodes) },
        MatchesPeer = PeerLookups.AreFrom,
        Conditional = ConditionalRead.List<Node>(),
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ServiceTags>> ListServices = new(
        "Catalog.ListServices", MethodRoute.Read, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Value("Services", ServiceTagsCodec.Write, ServiceTagsCodec.Read, Unset.List<ServiceTags>()))
    {
        IsLarge = static services => services.Count > ReplyForm.InlineRowsMax,
        Access = new("service:read") { Filter = static (filter, services) => filter.Services(services) },
        Conditional = ServiceTagsCodec.Conditional,
    };

    /// <summary>Lists the names of all services, without their tags.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ServiceName>> ServiceList = new(
        "Catalog.ServiceList", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Services", ServiceNameCodec.Write, ServiceNameCodec.Read))
    {
        Access = new("service:read") { HasImportRule = true, Filter = static (filter, services) => filter.ServiceNames(services) },
        // Names do not show their peer. Only mesh gateways send one, and only for peers that the servers have listed.
        MatchesPeer = static (_, _) => true,
    };

    /// <summary>
    /// Lists instances by service name, or by address if one is given. The Connect selector has the highest precedence, and tags the
    /// lowest.
    /// </summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<ServiceInstance>> ServiceNodes = new(
        "Catalog.ServiceNodes", MethodRoute.Read, RpcScheduling.Inline,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.SharedList("ServiceNodes", ServiceInstanceCodec.Write, ServiceInstanceCodec.Read))
    {
        IsLarge = static instances => instances.Count > ReplyForm.InlineRowsMax,
        Access = new("node:read, service:read")
        {
            HasImportRule = true,
            Shows = static (authorizer, request) => !request.Connect || authorizer.MayRead(AccessResource.Service, request.ServiceName),
            Nothing = Unset.List<ServiceInstance>(),
            Filter = static (filter, instances) => filter.Instances(instances),
        },
        MatchesPeer = PeerLookups.AreFrom,
        Conditional = ConditionalRead.List<ServiceInstance>(RowIdentity.Comparer),
    };

    /// <summary>Returns a service's virtual IP, or an empty string if it has none. Never blocks.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, string> VirtualIpForService = new(
        "Catalog.VirtualIPForService", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("service:read")
        {
            HasImportRule = true,
            Allows = static (authorizer, request) =>
                request.PeerName.Length > 0 || authorizer.MayRead(AccessResource.Service, request.ServiceName),
            Shows = static (authorizer, request) => authorizer.MayRead(AccessResource.Service, request.ServiceName),
            Nothing = "",
        },
        MatchesPeer = PeerLookups.IsNeverIgnored,
    };

    /// <summary>Like <see cref="NodeServiceList"/>, but in the older format. Returns null for an unknown node.</summary>
    public static readonly ServiceMethod<NodeSpecificRequest, NodeServices?> NodeServices = new(
        "Catalog.NodeServices", MethodRoute.Read, RpcScheduling.ThreadPool,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.Value(
            "NodeServices", NodeServicesCodec.Write,
            static (ref reader) => reader.TryReadNil() ? null : NodeServicesCodec.Read(ref reader), missing: null))
    {
        Access = new("node:read, service:read") { HasImportRule = true, Filter = Messages.NodeServices.Filter },
        MatchesPeer = static (found, peer) => PeerLookups.IsFrom(found?.Node, peer),
    };

    /// <summary>Returns a node and its services. A filter expression applies to the services.</summary>
    public static readonly ServiceMethod<NodeSpecificRequest, NodeServiceList> NodeServiceList = new(
        "Catalog.NodeServiceList", MethodRoute.Read, RpcScheduling.Inline,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.Value("NodeServices", NodeServiceListCodec.Write, NodeServiceListCodec.Read, Messages.NodeServiceList.None))
    {
        IsLarge = static found => found.Services?.Count > ReplyForm.InlineRowsMax,
        Access = new("node:read, service:read") { HasImportRule = true, Filter = Messages.NodeServiceList.Filter },
        MatchesPeer = static (found, peer) => PeerLookups.IsFrom(found.Node, peer),
        Conditional = NodeServiceListIdentity.Conditional,
    };

    private static string? CheckExpansion(RegisterRequest request) =>
        request.Checks is { } checks && (long)request.Node.Length * checks.Count(static check => check is { Node: "" }) > CopiedNodeNameMax
            ? $"registration is too large: a node name of {request.Node.Length} characters cannot be repeated for {checks.Count} checks"
            : null;
}

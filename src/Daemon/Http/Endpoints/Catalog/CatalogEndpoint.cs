using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/catalog/</c>.</summary>
/// <param name="services">The RPC services that read and write the catalog.</param>
/// <param name="cache">Serves reads that allow cached results.</param>
/// <param name="memory">Limits the memory used by cached responses.</param>
internal sealed class CatalogEndpoint(RpcServices services, AgentCache cache, ResponseCacheBudget memory)
{
    private const string DecodeFailed = "Request decode failed: ";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Node>> s_writeNodes = JsonLists.Writer<Node>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceInstance>> s_writeInstances =
        JsonLists.Writer<ServiceInstance>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<GatewayService>> s_writeLinks =
        JsonLists.Writer<GatewayService>(RecordJson.Write);

    private readonly JsonListCache<Node> _nodes = new(memory, s_writeNodes, ReferenceEquals);
    private readonly JsonListCache<ServiceTags> _services = new(memory, WriteServices, RowIdentity.HaveSameTags);
    private readonly JsonListCache<ServiceInstance> _instances = new(memory, s_writeInstances, RowIdentity.Comparer.Equals);

    public JsonListCache<ServiceTags> ServiceLists => _services;

    public JsonListCache<ServiceInstance> InstanceLists => _instances;

    public void Map(RouteTable routes)
    {
        routes.Add(
            "/v1/catalog/register", "PUT", RegisterAsync,
            new() { BodyPermission = [AccessResource.Node, AccessResource.Service], Counter = "catalog_register" });
        routes.Add(
            "/v1/catalog/deregister", "PUT", DeregisterAsync,
            new() { BodyPermission = [AccessResource.Node, AccessResource.Service], Counter = "catalog_deregister" });
        routes.Add("/v1/internal/service-virtual-ip", "PUT", AssignVirtualIpsAsync, new() { BlockedWith = [] });
        routes.Add("/v1/catalog/datacenters", "GET", DatacentersAsync, new() { Counter = "catalog_datacenters" });
        routes.Read(
            "/v1/catalog/nodes", services.Fetch(CatalogMethods.ListNodes), ReadStyle.Discovery with { Namespace = NamespaceCheck.None },
            traits: new() { Counter = "catalog_nodes" },
            parse: DiscoveryParameters.ParseNear,
            render: (response, request, nodes) => _nodes.SendAsync(
                response,
                ListCacheKeys.UnlessNarrowed(request, ""),
                response.Translate(request.Datacenter, nodes, WanAddresses.Translate)));
        routes.Read(
            "/v1/catalog/services", cache.Fetch(CacheTypes.CatalogListServices), ReadStyle.Discovery,
            traits: new() { Counter = "catalog_services" },
            render: (response, request, tags) =>
            {
                cache.Wakeups.Note(request, response.Meta);
                return _services.SendAsync(response, request.NodeMetaFilters is null ? "" : null, tags);
            });

        var instances = ReadRoute.Create(
            cache.Fetch(CacheTypes.CatalogServices), ReadStyle.Discovery with { AcceptsPeer = true },
            parse: DiscoveryParameters.ParseInstances,
            render: (response, request, found) => _instances.SendAsync(
                response,
                ListCacheKeys.ForInstances(request),
                response.Translate(request.Datacenter, found, WanAddresses.Translate, request.UseCache)));
        routes.Add(
            "/v1/catalog/service/", "GET", instances.HandleAsync,
            new() { Argument = PathArgument.Service, Counter = "catalog_service_nodes" });
        routes.Add(
            "/v1/catalog/connect/", "GET",
            exchange => exchange.RejectsPartitionOrPeer() ? default : instances.HandleAsync(exchange, new() { Connect = true }),
            new() { Argument = PathArgument.Service, Counter = "catalog_service_nodes" });
        routes.Read(
            "/v1/catalog/gateway-services/", services.Fetch(MeshViewMethods.GatewayServices), ReadStyle.Discovery,
            traits: new() { Argument = PathArgument.Service },
            parse: DiscoveryParameters.ParseGateway,
            render: static (response, _, links) =>
                response.JsonAsync(links, response.Options.ApiVersion.HasNewerGatewayServices ? s_writeLinks : WriteLinks));

        // For an unknown node, the first route responds with null, and the second with an object whose fields are null.
        routes.Read(
            "/v1/catalog/node/", services.Fetch(CatalogMethods.NodeServiceList), ReadStyle.Discovery,
            traits: new() { Argument = PathArgument.Node, Counter = "catalog_node_services" },
            parse: DiscoveryParameters.ParseNode,
            render: static (response, request, found) =>
                response.JsonAsync(NodeServices.Create(Translated(response, request.Datacenter, found)), RecordJson.Write));
        routes.Read(
            "/v1/catalog/node-services/", services.Fetch(CatalogMethods.NodeServiceList), ReadStyle.Discovery,
            traits: new() { Argument = PathArgument.Node, Counter = "catalog_node_service_list" },
            parse: static (exchange, request) =>
            {
                request.MergeCentralConfig = exchange.Query.Has(DiscoveryParameters.MergeCentralConfig);
                return DiscoveryParameters.ParseNode(exchange, request);
            },
            render: static (response, request, found) => response.JsonAsync(
                Translated(response, request.Datacenter, found.Node is null ? found : found with { Services = found.Services ?? [] }),
                RecordJson.Write));
    }

    private async ValueTask RegisterAsync(HttpExchange exchange)
    {
        if (exchange.RejectsPartitionOrPeer()) return;
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        if (!CatalogInput.TryReadRegister(body, out RegisterRequest request, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, DecodeFailed + error);
            return;
        }

        if (await GroupGate.RejectsBodyAsync(exchange, request.Datacenter)) return;
        if (request.Service is { } service && DefinitionRules.FindPortWarning(service) is { } warning) exchange.Warn(warning);
        exchange.RespondTrue(await services.WriteAsync(exchange, CatalogMethods.Register, request with
        {
            Datacenter = request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Token = exchange.Token(),
            HasEscapeHatchFromApi = request.Service is not null && EscapeHatchUse.HasAny(request.Service.Proxy),
        }));
    }

    private async ValueTask DeregisterAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        if (!CatalogInput.TryReadDeregister(body, out DeregisterRequest request, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, DecodeFailed + error);
            return;
        }

        if (await GroupGate.RejectsBodyAsync(exchange, request.Datacenter)) return;
        exchange.RespondTrue(await services.WriteAsync(exchange, CatalogMethods.Deregister, request with
        {
            Datacenter = request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Token = exchange.Token(),
        }));
    }

    private async ValueTask AssignVirtualIpsAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return;
        (bool isRead, ManualVirtualIpsRequest request) = await exchange.DecodeAsync(
            "Request decode failed", "structs.AssignServiceManualVIPsRequest", RecordInput.ManualVirtualIpsRequest);
        if (!isRead) return;
        if (request.Validate() is { } invalid)
        {
            exchange.BadRequest(invalid);
            return;
        }

        request = request with
        {
            Datacenter = request.Datacenter.Length == 0 ? exchange.TargetDatacenter() : request.Datacenter,
            Token = exchange.Token(),
        };
        exchange.Respond(await services.WriteAsync(exchange, InternalMethods.AssignManualServiceVips, request), RecordJson.Write);
    }

    /// <summary>
    /// Lists the datacenters. Invalid consistency parameters do not end the request: the list is appended to the error message.
    /// </summary>
    private async ValueTask DatacentersAsync(HttpExchange exchange)
    {
        var request = new DatacentersRequest();
        bool valid = exchange.TryParseConsistency(request) && exchange.TryParseCacheControl(request);
        if (!valid) request.UseCache = false;
        RpcResult<IReadOnlyList<string>> result = await cache.ReadAsync(CacheTypes.CatalogDatacenters, request);
        if (result.Meta.IsCached) new ReadResponse(exchange, result.Meta).WithCacheStatus();
        if (valid || result.Error is not null) exchange.Respond(result, WriteNames);
        else exchange.AppendJson(result.Value, WriteNames);
    }

    private static NodeServiceList Translated(ReadResponse response, string datacenter, NodeServiceList found) =>
        found.Node is null || !response.IsTranslated(datacenter) ? found : found with
        {
            Node = WanAddresses.Translate(found.Node),
            Services = found.Services is null ? null : [.. found.Services.Select(WanAddresses.Translate)],
        };

    /// <summary>Writes a gateway's services as Consul 1.10 does: without <c>AutoHostRewrite</c>, and <c>null</c> for none.</summary>
    private static void WriteLinks(Utf8JsonWriter writer, IReadOnlyList<GatewayService> links)
    {
        if (Unset.Is(links)) writer.WriteNullValue();
        else s_writeLinks(writer, [.. links.Select(static link => link with { AutoHostRewrite = false })]);
    }

    private static void WriteNames(Utf8JsonWriter writer, IReadOnlyList<string> names)
    {
        writer.WriteStartArray();
        foreach (string name in names) writer.WriteStringValue(name);
        writer.WriteEndArray();
    }

    private static void WriteServices(Utf8JsonWriter writer, IReadOnlyList<ServiceTags> services)
    {
        writer.WriteStartObject();
        foreach (ServiceTags service in services.OrderBy(s => s.Service, StringComparer.Ordinal))
        {
            writer.WritePropertyName(service.Service);
            WriteNames(writer, service.Tags);
        }

        writer.WriteEndObject();
    }
}

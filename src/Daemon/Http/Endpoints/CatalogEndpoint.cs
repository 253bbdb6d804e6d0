using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Datacenters;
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

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Node>> s_writeNodes = ReadAnswers.ListWriter<Node>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceInstance>> s_writeInstances =
        ReadAnswers.ListWriter<ServiceInstance>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<GatewayService>> s_writeLinks =
        ReadAnswers.ListWriter<GatewayService>(RecordJson.Write);

    private readonly JsonListCache<Node> _nodes = new(memory, s_writeNodes, ReferenceEquals);
    private readonly JsonListCache<ServiceTags> _services = new(memory, WriteServices, SameTags);
    private readonly JsonListCache<ServiceInstance> _instances = new(memory, s_writeInstances, SameRows);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/catalog/register", "PUT", RegisterAsync);
        routes.Add("/v1/catalog/deregister", "PUT", DeregisterAsync);
        routes.Add("/v1/catalog/datacenters", "GET", DatacentersAsync);
        routes.Add("/v1/catalog/nodes", "GET", NodesAsync);
        routes.Add("/v1/catalog/services", "GET", ServicesAsync);
        routes.Add("/v1/catalog/service/", "GET", exchange => ServiceNodesAsync(exchange, connect: false));
        routes.Add("/v1/catalog/connect/", "GET", exchange => ServiceNodesAsync(exchange, connect: true));
        routes.Add("/v1/catalog/gateway-services/", "GET", GatewayServicesAsync);
        routes.Add("/v1/catalog/node/", "GET", NodeAsync);
        routes.Add("/v1/catalog/node-services/", "GET", NodeServicesAsync);
    }

    private async ValueTask RegisterAsync(HttpExchange exchange)
    {
        if (!CatalogInput.TryReadRegister(await exchange.ReadBodyAsync(), out RegisterRequest request, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, DecodeFailed + error);
            return;
        }

        Answer(exchange, await services.CallAsync(CatalogMethods.Register, request with
        {
            Datacenter = request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Token = exchange.Token(),
        }));
    }

    private async ValueTask DeregisterAsync(HttpExchange exchange)
    {
        if (exchange.RefusesNamespace()) return;
        if (!CatalogInput.TryReadDeregister(await exchange.ReadBodyAsync(), out DeregisterRequest request, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, DecodeFailed + error);
            return;
        }

        Answer(exchange, await services.CallAsync(CatalogMethods.Deregister, request with
        {
            Datacenter = request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Token = exchange.Token(),
        }));
    }

    /// <summary>
    /// Lists the datacenters. Invalid consistency parameters do not end the request: the list is appended to the error message.
    /// </summary>
    private async ValueTask DatacentersAsync(HttpExchange exchange)
    {
        var request = new DatacentersRequest();
        bool valid = exchange.TryParseConsistency(request) && exchange.TryParseCacheControl(request);
        if (!valid) request.UseCache = false;
        RpcResult<IReadOnlyList<string>> result = await exchange.ReadAsync(cache, CacheTypes.CatalogDatacenters, request);
        if (result.Error is { } error) exchange.Error(error);
        else if (valid) exchange.Json(result.Value, WriteNames);
        else exchange.AppendJson(result.Value, WriteNames);
    }

    /// <summary>Lists the nodes. Nodes are not namespaced, so a namespace parameter is ignored.</summary>
    private async ValueTask NodesAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        ReadAnswers.ReadNear(exchange, request);
        RpcResult<IReadOnlyList<Node>> result = await exchange.ReadAsync(services, CatalogMethods.ListNodes, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        IReadOnlyList<Node> found = ReadAnswers.Translate(exchange, request.Datacenter, result.Value, WanAddresses.Translate);
        if (ReadAnswers.IsNarrowed(request)) await exchange.JsonListAsync(found, s_writeNodes);
        else await _nodes.SendAsync(exchange, request, "", found);
    }

    private async ValueTask ServicesAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request)) return;
        RpcResult<IReadOnlyList<ServiceTags>> result = await exchange.ReadAsync(cache, CacheTypes.CatalogListServices, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        if (request.NodeMetaFilters is null) await _services.SendAsync(exchange, request, "", result.Value);
        else await exchange.JsonListAsync(result.Value, WriteServices);
    }

    /// <param name="exchange">The request.</param>
    /// <param name="connect">Whether to request the service's Connect-capable instances.</param>
    private async ValueTask ServiceNodesAsync(HttpExchange exchange, bool connect)
    {
        var request = new ServiceSpecificRequest { Connect = connect };
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing service name")) return;
        request.ServiceName = exchange.Argument;
        ReadAnswers.ReadTags(exchange, request);
        ReadAnswers.ReadNear(exchange, request);
        RpcResult<IReadOnlyList<ServiceInstance>> result = await exchange.ReadAsync(cache, CacheTypes.CatalogServices, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        IReadOnlyList<ServiceInstance> found = ReadAnswers.Translate(
            exchange, request.Datacenter, result.Value, WanAddresses.Translate, request.UseCache);
        if (ReadAnswers.KeyOf(request) is not { } key) await exchange.JsonListAsync(found, s_writeInstances);
        else await _instances.SendAsync(exchange, request, key, found);
    }

    /// <summary>Lists a gateway's services. The response is <c>null</c> if the gateway has none.</summary>
    private async ValueTask GatewayServicesAsync(HttpExchange exchange)
    {
        var request = new ServiceSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing gateway name")) return;
        request.ServiceName = exchange.Argument;
        RpcResult<IReadOnlyList<GatewayService>> result = await exchange.ReadAsync(services, MeshViewMethods.GatewayServices, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        exchange.Json(Unset.Is(result.Value) ? null : result.Value, static (writer, links) =>
        {
            if (links is null) writer.WriteNullValue();
            else s_writeLinks(writer, links);
        });
    }

    /// <summary>Returns a node with its services as a map keyed by ID. The response is <c>null</c> for an unknown node.</summary>
    private async ValueTask NodeAsync(HttpExchange exchange)
    {
        var request = new NodeSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing node name")) return;
        request.Node = exchange.Argument;
        RpcResult<NodeServiceList> result = await exchange.ReadAsync(services, CatalogMethods.NodeServiceList, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        exchange.Json(NodeServices.Of(Translated(exchange, request.Datacenter, result.Value)), RecordJson.Write);
    }

    /// <summary>Returns a node with its services as a list. Both fields are <c>null</c> for an unknown node.</summary>
    private async ValueTask NodeServicesAsync(HttpExchange exchange)
    {
        var request = new NodeSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing node name")) return;
        request.Node = exchange.Argument;
        RpcResult<NodeServiceList> result = await exchange.ReadAsync(services, CatalogMethods.NodeServiceList, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        NodeServiceList found = Translated(exchange, request.Datacenter, result.Value);
        exchange.Json(found.Node is null ? found : found with { Services = found.Services ?? [] }, RecordJson.Write);
    }

    private static NodeServiceList Translated(HttpExchange exchange, string datacenter, NodeServiceList found) =>
        found.Node is null || !ReadAnswers.IsTranslated(exchange, datacenter) ? found : found with
        {
            Node = WanAddresses.Translate(found.Node),
            Services = found.Services is null ? null : [.. found.Services.Select(WanAddresses.Translate)],
        };

    private static void Answer(HttpExchange exchange, in RpcResult<bool> result)
    {
        if (result.Error is { } error) exchange.Error(error);
        else exchange.JsonTrue();
    }

    private static bool SameRows(ServiceInstance left, ServiceInstance right) =>
        ReferenceEquals(left.Node, right.Node) && ReferenceEquals(left.Service, right.Service);

    private static bool SameTags(ServiceTags left, ServiceTags right) =>
        ReferenceEquals(left, right) || (left.Service == right.Service && left.Tags.SequenceEqual(right.Tags));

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

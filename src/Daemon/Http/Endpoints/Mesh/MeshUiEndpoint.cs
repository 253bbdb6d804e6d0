using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The gateway and service topology endpoints under <c>/v1/internal/ui/</c>, summarized by the agent.</summary>
/// <param name="datacenter">The local datacenter.</param>
/// <param name="domains">The DNS domains, each with a trailing dot. Empty entries are ignored.</param>
internal sealed class MeshUiEndpoint(RpcServices services, string datacenter, IReadOnlyList<string> domains)
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Intention>> s_writeIntentions =
        JsonLists.Writer<Intention>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceSummary>> s_writeServices =
        JsonLists.Writer<ServiceSummary>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Read(
            "/v1/internal/ui/gateway-services-nodes/", services.FetchOrStale(MeshViewMethods.GatewayServiceDump), ReadStyle.Ui,
            traits: new() { Argument = PathArgument.Service },
            parse: DiscoveryParameters.ParseGateway,
            render: (response, request, rows) => response.JsonListAsync(SumUp(rows, GetDatacenter(request)), s_writeServices));
        routes.Read(
            "/v1/internal/ui/gateway-intentions/", services.Fetch(MeshViewMethods.GatewayIntentions), ReadStyle.Ui,
            traits: new() { Argument = PathArgument.Service },
            parse: static (exchange, request) =>
            {
                request.Match = new IntentionQueryMatch(IntentionQueryMatch.Destination, [new IntentionMatchEntry("", exchange.Argument)]);
                return exchange.RequireArgument(DiscoveryParameters.MissingGateway);
            },
            render: static (response, _, found) => response.JsonListAsync(found.Intentions ?? [], s_writeIntentions));
        routes.Read(
            "/v1/internal/ui/service-topology/", services.FetchOrStale(MeshViewMethods.ServiceTopology), ReadStyle.Ui,
            traits: new() { Argument = PathArgument.Service },
            parse: ParseTopology,
            render: RenderTopologyAsync);
    }

    private string GetDatacenter(QueryRequest request) => request.Datacenter.Length == 0 ? datacenter : request.Datacenter;

    private bool ParseTopology(HttpExchange exchange, ServiceSpecificRequest request)
    {
        if (!exchange.RequireArgument(DiscoveryParameters.MissingService)) return false;
        string? kind = exchange.Query.Get("kind");
        if (kind is not ("" or ServiceKinds.IngressGateway))
        {
            exchange.Text(
                StatusCodes.Status400BadRequest, kind is null ? "Missing service kind" : $"Unsupported service kind {GoText.Quote(kind)}");
            return false;
        }

        (request.ServiceName, request.ServiceKind) = (exchange.Argument, kind);
        // Consul's servers compile discovery chains for the request's datacenter, and fail if it is empty.
        request.Datacenter = GetDatacenter(request);
        return true;
    }

    private ValueTask RenderTopologyAsync(ReadResponse response, ServiceSpecificRequest request, IndexedServiceTopology reply)
    {
        ServiceTopology found = reply.ServiceTopology ?? new ServiceTopology();
        var summary = new TopologySummary(
            found.MetricsProtocol,
            found.TransparentProxy,
            [.. Explain(found.Upstreams, found.UpstreamSources, found.UpstreamDecisions), .. Routed(found, GetDatacenter(request))],
            [.. Explain(found.Downstreams, found.DownstreamSources, found.DownstreamDecisions)],
            reply.FilteredByAcls);
        return response.JsonAsync(summary, RecordJson.Write);
    }

    private static IEnumerable<ServiceSummary> Explain(
        IReadOnlyList<CheckServiceNode> instances, SortedMap<string> sources, SortedMap<IntentionDecision> decisions) =>
        ServiceSummaries.SummarizeWithoutProxies(instances).Select(service => Explain(service, sources, decisions));

    /// <summary>Returns the upstreams that have no instances, but that config entries route to other services.</summary>
    private static IEnumerable<ServiceSummary> Routed(ServiceTopology found, string datacenter) => found.UpstreamSources
        .Where(static source => source.Value == TopologySources.Routing)
        .Select(source => Explain(
            new ServiceSummary { Name = source.Key, Datacenter = datacenter }, found.UpstreamSources, found.UpstreamDecisions));

    private static ServiceSummary Explain(ServiceSummary service, SortedMap<string> sources, SortedMap<IntentionDecision> decisions) =>
        service with
        {
            Source = sources.TryGetValue(service.Name, out string source) ? source : "",
            Intention = decisions.TryGetValue(service.Name, out IntentionDecision decision) ? decision : new IntentionDecision(),
        };

    /// <summary>Returns one summary for each service behind the gateway, including services without instances.</summary>
    private ServiceSummary[] SumUp(IReadOnlyList<ServiceInfo> rows, string requested)
    {
        Dictionary<string, ServiceSummary> found = ServiceSummaries.SummarizeWithoutProxies(
                rows.Where(static row => row is { Node: not null, Service: not null })
                    .Select(static row => new CheckServiceNode(row.Node!, row.Service!, row.Checks ?? [])))
            .ToDictionary(static service => service.Name);
        return
        [
            .. from link in rows.Select(static row => row.GatewayService).OfType<GatewayService>()
               group link by link.Service into links
               orderby links.Key
               let service = found.GetValueOrDefault(links.Key) ?? new ServiceSummary { Name = links.Key }
               let addresses = links.SelectMany(link => GetAddresses(link, requested)).Distinct().ToArray()
               select addresses.Length == 0 ? service : service with { GatewayConfig = new GatewaySummary(0, addresses) },
        ];
    }

    /// <summary>Returns the addresses at which an ingress gateway accepts traffic for the service.</summary>
    private IEnumerable<string> GetAddresses(GatewayService link, string requested)
    {
        if (link.Port == 0) return [];
        IEnumerable<string> hosts = link.Hosts is { Count: > 0 } specified ? specified
            : domains.Where(static domain => domain.Length > 0)
                .Select(domain => $"{link.Service}.ingress.{requested}.{domain}".ToLowerInvariant());
        return hosts.Select(host => $"{host.TrimEnd('.')}:{link.Port}");
    }
}

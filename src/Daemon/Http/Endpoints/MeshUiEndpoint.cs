using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Summaries;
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
    private const string GatewayMissing = "Missing gateway name";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<Intention>> s_writeIntentions =
        ReadAnswers.ListWriter<Intention>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceSummary>> s_writeServices =
        ReadAnswers.ListWriter<ServiceSummary>(RecordJson.Write);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/internal/ui/gateway-services-nodes/", "GET", GatewayServicesAsync);
        routes.Add("/v1/internal/ui/gateway-intentions/", "GET", GatewayIntentionsAsync);
        routes.Add("/v1/internal/ui/service-topology/", "GET", TopologyAsync);
    }

    private async ValueTask GatewayServicesAsync(HttpExchange exchange)
    {
        var request = new ServiceSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, GatewayMissing)) return;
        request.ServiceName = exchange.Argument;
        RpcResult<IReadOnlyList<ServiceInfo>> result =
            await exchange.ReadOrStaleAsync(services, MeshViewMethods.GatewayServiceDump, request);
        if (!exchange.Succeeds(result)) return;
        string asked = request.Datacenter.Length == 0 ? datacenter : request.Datacenter;
        await exchange.JsonListAsync(SumUp(result.Value, asked), s_writeServices);
    }

    private async ValueTask GatewayIntentionsAsync(HttpExchange exchange)
    {
        var request = new IntentionQueryRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, GatewayMissing)) return;
        request.Match = new IntentionQueryMatch(IntentionQueryMatch.Destination, [new IntentionMatchEntry("", exchange.Argument)]);
        RpcResult<IndexedIntentions> result = await exchange.ReadAsync(services, MeshViewMethods.GatewayIntentions, request);
        if (exchange.Succeeds(result)) await exchange.JsonListAsync(result.Value.Intentions ?? [], s_writeIntentions);
    }

    private async ValueTask TopologyAsync(HttpExchange exchange)
    {
        var request = new ServiceSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing service name")) return;
        request.ServiceName = exchange.Argument;
        if (exchange.Query.Get("kind") is not { } kind)
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Missing service kind");
            return;
        }

        if (kind is not ("" or ServiceKinds.IngressGateway))
        {
            exchange.Text(StatusCodes.Status400BadRequest, $"Unsupported service kind {GoText.Quote(kind)}");
            return;
        }

        request.ServiceKind = kind;
        RpcResult<IndexedServiceTopology> result = await exchange.ReadOrStaleAsync(services, MeshViewMethods.ServiceTopology, request);
        if (!exchange.Succeeds(result)) return;
        ServiceTopology found = result.Value.ServiceTopology ?? new ServiceTopology();
        string asked = request.Datacenter.Length == 0 ? datacenter : request.Datacenter;
        var summary = new TopologySummary(
            found.MetricsProtocol,
            found.TransparentProxy,
            [.. Explain(found.Upstreams, found.UpstreamSources, found.UpstreamDecisions), .. Routed(found, asked)],
            [.. Explain(found.Downstreams, found.DownstreamSources, found.DownstreamDecisions)],
            result.Value.FilteredByAcls);
        exchange.Json(summary, RecordJson.Write);
    }

    private static IEnumerable<ServiceSummary> Explain(
        IReadOnlyList<CheckServiceNode> instances, SortedMap<string> sources, SortedMap<IntentionDecision> decisions) =>
        ServiceSummaries.Alone(instances).Select(service => Explain(service, sources, decisions));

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
    private ServiceSummary[] SumUp(IReadOnlyList<ServiceInfo> rows, string asked)
    {
        Dictionary<string, ServiceSummary> found = ServiceSummaries.Alone(
                rows.Where(static row => row is { Node: not null, Service: not null })
                    .Select(static row => new CheckServiceNode(row.Node!, row.Service!, row.Checks ?? [])))
            .ToDictionary(static service => service.Name);
        return
        [
            .. from link in rows.Select(static row => row.GatewayService).OfType<GatewayService>()
               group link by link.Service into links
               orderby links.Key
               let service = found.GetValueOrDefault(links.Key) ?? new ServiceSummary { Name = links.Key }
               let addresses = links.SelectMany(link => AddressesOf(link, asked)).Distinct().ToArray()
               select addresses.Length == 0 ? service : service with { GatewayConfig = new GatewaySummary(0, addresses) },
        ];
    }

    /// <summary>Returns the addresses at which an ingress gateway accepts traffic for the service.</summary>
    private IEnumerable<string> AddressesOf(GatewayService link, string asked)
    {
        if (link.Port == 0) return [];
        IEnumerable<string> hosts = link.Hosts is { Count: > 0 } given ? given
            : domains.Where(static domain => domain.Length > 0)
                .Select(domain => $"{link.Service}.ingress.{asked}.{domain}".ToLowerInvariant());
        return hosts.Select(host => $"{host.TrimEnd('.')}:{link.Port}");
    }
}

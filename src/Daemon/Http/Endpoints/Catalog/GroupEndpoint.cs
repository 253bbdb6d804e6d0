using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Serves the discovery reads whose <c>?dc</c> names a datacenter group, and makes the other routes reject a group.</summary>
/// <param name="datacenter">The agent's datacenter.</param>
internal sealed class GroupEndpoint(
    GroupReader reader, CatalogEndpoint catalog, HealthEndpoint health, StatusEndpoint status, string datacenter)
{
    public const string MissingHeader = "X-Consul-Missing-Datacenters";

    /// <summary>The prefixes of the routes that ignore <c>?dc</c>. Clients add their configured datacenter to every request.</summary>
    private static readonly string[] s_localRoutes =
        ["/v1/agent/", "/v1/catalog/datacenters", "/v1/coordinate/datacenters", "/v1/event/list"];

    private static readonly ReadStyle s_style = ReadStyle.Discovery with { AcceptsPeer = true };

    /// <summary>Must be called after all routes are registered.</summary>
    public void Map(RouteTable routes)
    {
        Func<CheckServiceNode, CheckServiceNode> translateHealth = row => IsRemote(row.Node) ? WanAddresses.Translate(row) : row;
        Func<ServiceInstance, ServiceInstance> translateCatalog = row => IsRemote(row.Node) ? WanAddresses.Translate(row) : row;
        var handlers = new Dictionary<string, HttpHandler>(StringComparer.Ordinal)
        {
            ["/v1/health/service/"] = Read(
                GroupQueries.HealthInstances, DiscoveryParameters.ParseInstances,
                render: (response, request, rows) => health.RenderInstancesAsync(
                    response, ListCacheKeys.ForInstances(request),
                    response.Translate(request.Datacenter, rows, translateHealth, isCached: true)),
                isEmpty: HealthEndpoint.RendersNone),
            ["/v1/health/state/"] = Read(
                GroupQueries.Checks, DiscoveryParameters.ParseState,
                render: (response, request, rows) => health.CheckLists.SendAsync(
                    response, ListCacheKeys.UnlessNarrowed(request, $"{request.Datacenter}\n{request.State}"), rows)),
            ["/v1/catalog/service/"] = Read(
                GroupQueries.CatalogInstances, DiscoveryParameters.ParseInstances,
                render: (response, request, rows) => catalog.InstanceLists.SendAsync(
                    response, ListCacheKeys.ForInstances(request),
                    response.Translate(request.Datacenter, rows, translateCatalog, isCached: true))),
            ["/v1/catalog/services"] = Read(
                GroupQueries.Services, parse: null,
                render: (response, request, rows) =>
                    catalog.ServiceLists.SendAsync(response, ListCacheKeys.UnlessNarrowed(request, request.Datacenter), rows)),

            // Programs call these to test their agent before the first lookup.
            ["/v1/status/leader"] = exchange => status.LeaderAsync(exchange, datacenter),
            ["/v1/status/peers"] = exchange => status.PeersAsync(exchange, datacenter),
        };
        foreach (Route route in routes.Routes)
        {
            if (route.IsApi && !s_localRoutes.Any(prefix => route.Pattern.StartsWith(prefix, StringComparison.Ordinal)))
                route.GroupGate = new GroupGate(reader.Groups, handlers.GetValueOrDefault(route.Pattern));
        }
    }

    private bool IsRemote(Node node) => node.Datacenter != datacenter;

    /// <param name="isEmpty">Returns whether the renderer would send none of the rows; null if it sends all.</param>
    private HttpHandler Read<TRequest, TRow>(
        GroupQuery<TRequest, TRow> query, ReadParser<TRequest>? parse, ReadRenderer<TRequest, IReadOnlyList<TRow>> render,
        Func<ReadResponse, IReadOnlyList<TRow>, bool>? isEmpty = null)
        where TRequest : QueryRequest, new() => ReadRoute.Create<TRequest, GroupResult<TRow>>(
            request => reader.ReadAsync(query, WithoutNear(request)), s_style,
            parse: (exchange, request) => (parse is null || parse(exchange, request)) && Prepare(exchange, request),
            render: (response, request, result) =>
            {
                // Distances are measured only within a datacenter.
                IReadOnlyList<TRow> rows = request.Source.Node.Length > 0 ? result.GetRowsStartingWith(datacenter) : result.Rows;
                if (!result.IsPartial) return render(response, request, rows);
                response.WithHeader(MissingHeader, result.Missing);
                return LacksRows(response, result, isEmpty)
                    ? response.ErrorAsync(result.FormatEmptyError())
                    : render(response.WithWarning(result.DescribeMissing()), request, rows);
            }).HandleAsync;

    private static bool LacksRows<TRow>(
        ReadResponse response, GroupResult<TRow> result, Func<ReadResponse, IReadOnlyList<TRow>, bool>? isEmpty)
    {
        return SelectsNone(result.Rows) && result.MayLackRows(SelectsNone);

        bool SelectsNone(IReadOnlyList<TRow> rows) => isEmpty?.Invoke(response, rows) ?? rows.Count == 0;
    }

    private static TRequest WithoutNear<TRequest>(TRequest request)
        where TRequest : QueryRequest
    {
        if (request.Source.Node.Length == 0) return request;
        var copy = (TRequest)request.Copy();
        copy.Source = QuerySource.None;
        return copy;
    }

    /// <summary>Turns the request into a cached read. Returns false if an error response has been set.</summary>
    private static bool Prepare(HttpExchange exchange, QueryRequest request)
    {
        string? unsupported = request switch
        {
            { RequireConsistent: true } => "?consistent",
            { PeerName.Length: > 0 } => "?peer",
            ServiceSpecificRequest { MergeCentralConfig: true } => $"?{DiscoveryParameters.MergeCentralConfig}",
            _ => null,
        };
        if (unsupported is not null) GroupGate.Reject(exchange, request.Datacenter, unsupported);
        (request.UseCache, request.AllowStale) = (true, true);
        return unsupported is null;
    }
}

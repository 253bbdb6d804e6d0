using System.IO.Hashing;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>Merges the HTTP routes of one port into a route configuration.</summary>
/// <param name="chains">The chains of the routes' services, from <see cref="BackendChains.WithoutRouter"/>.</param>
internal sealed class ApiGatewayRoutes(ProxyContext proxy, IReadOnlyDictionary<string, CompiledDiscoveryChain> chains)
{
    private const int SeparateItemsMax = RouteBudget.ItemsMax / 10;

    private static readonly HttpRouteMatch s_anyRequest = new() { Path = new() { Match = "prefix", Value = "/" } };

    /// <param name="sharesHosts">Whether the host names that have the same routes get one virtual host.</param>
    public JsonObject Create(string port, IEnumerable<BoundListener> listeners, bool sharesHosts)
    {
        IGrouping<string, (string Listener, HttpRouteConfigEntry Route)>[] hosts =
        [
            .. from listener in listeners
               from route in listener.Routes.Cast<HttpRouteConfigEntry>()
               from host in GatewayBinder.FindHostnames(route, listener.Definition)
               group (listener.Definition.Name, route) by host,
        ];

        // Envoy rejects all routes if a domain occurs twice.
        HashSet<string> domains = [.. hosts.Select(static host => host.Key)];
        var groups = hosts.OrderBy(static host => host.Key, StringComparer.Ordinal).GroupBy(host => new ValueList<string>(
            sharesHosts ? host.Select(static bound => bound.Route.Name).Distinct().Order(StringComparer.Ordinal) : [host.Key]));
        return Routes.Configuration(proxy, port, groups.Select(group =>
        {
            IGrouping<string, (string Listener, HttpRouteConfigEntry Route)> host = group.First();
            string name = $"{proxy.Service.Service}-{host.First().Listener}-{Crc32.HashToUInt32(Encoding.UTF8.GetBytes(host.Key)):x}";
            JsonArray routes = CreateRoutes(host.Select(static bound => bound.Route).DistinctBy(static route => route.Name));
            return Routes.VirtualHost(name, routes, group.SelectMany(each => ListDomains(each.Key)));
        }));

        // Clients include the port in the Host header unless it is the default port.
        string[] ListDomains(string host) => domains.Add($"{host}:{port}") ? [host, $"{host}:{port}"] : [host];
    }

    /// <summary>A small gateway has a virtual host for each name, as in Consul, whose names appear in Envoy's statistics.</summary>
    public static bool NeedsSharedHosts(IEnumerable<BoundListener> listeners) => listeners.Sum(static listener =>
        listener.Routes.OfType<HttpRouteConfigEntry>()
            .Sum(route => RouteBudget.Count(route) * GatewayBinder.FindHostnames(route, listener.Definition).Count())) > SeparateItemsMax;

    /// <summary>Envoy uses the first route that matches, so the most specific match comes first, as in Kubernetes' Gateway API.</summary>
    private JsonArray CreateRoutes(IEnumerable<HttpRouteConfigEntry> routes) => (
        from route in routes.OrderBy(static route => route.Name, StringComparer.Ordinal)
        from rule in route.Rules ?? []
        from match in rule.Matches is { Count: > 0 } matches ? matches : [s_anyRequest]
        orderby match.Path.Match == "exact" descending, match.Path.Value.Length descending, match.Method.Length > 0 descending,
            match.Headers?.Count ?? 0 descending, match.Query?.Count ?? 0 descending
        select CreateRoute(route, rule, match)).ToJsonArray();

    private JsonObject CreateRoute(HttpRouteConfigEntry route, HttpRouteRule rule, HttpRouteMatch match)
    {
        IReadOnlyList<HttpRouteService> services = rule.ApplyWeights() ?? [];
        HttpRouteService? only = services is [var single] ? single : null;
        if (only is null && !services.All(static each => each.Filters is { UrlRewrite: null, RetryFilter: null, TimeoutFilter: null }))
            proxy.Warn($"http-route {route.Name}: a rule with several services uses only their header filters; set others on the rule");

        // A rule without services needs only its match, for which any chain will do.
        CompiledDiscoveryChain chain = services.Count > 1
            ? BackendChains.Split([.. services.Select(service => (service, chains[service.Name]))])
            : chains[only?.Name ?? ((IGatewayRoute)route).ServiceNames.First()];
        var definition = new ServiceRoute(new(HttpRouteTranslation.ToMatch(match)), HttpRouteTranslation.ToDestination(rule, only));
        JsonObject created = new ChainRoutes(chain, proxy).Create(new(definition, chain.StartNode));
        if (services.Count > 0) return created;

        // Without a route, the rule's requests would reach the service of a less specific rule.
        created.Remove("route");
        created["direct_response"] = new JsonObject { ["status"] = 500 };
        return created;
    }
}

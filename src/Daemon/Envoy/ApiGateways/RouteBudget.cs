using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>
/// Bounds the route configurations of one gateway. Envoy needs a rule's services and filters once for each match, and a route once for each
/// port and combination of routes that a host name has, so a small entry can expand to gigabytes.
/// </summary>
internal sealed class RouteBudget
{
    /// <summary>An item is a host name, match, condition, service or header change. Generating one needs about a kilobyte.</summary>
    public const int ItemsMax = 50_000;

    /// <summary>A long value counts as several items.</summary>
    private const int CharactersPerItem = 256;

    /// <summary>For each port and host name, the virtual host that it shares with the names that have the same routes.</summary>
    private readonly Dictionary<(long Port, string Host), VirtualHost> _hosts = [];
    private long _items;

    /// <summary>Returns the routes that do not fit, with the reason. Smaller routes take precedence.</summary>
    public static Dictionary<IGatewayRoute, string> FindExcessive(IEnumerable<ListenerBinding> listeners)
    {
        var budget = new RouteBudget();
        var excessive = new Dictionary<IGatewayRoute, string>(ReferenceEqualityComparer.Instance);
        var routes = listeners
            .SelectMany(static listener => listener.Routes.OfType<HttpRouteConfigEntry>(), static (listener, route) => (listener, route))
            .GroupBy(static bound => bound.route.Name, static (_, bound) => (
                Entry: bound.First().route, Items: Count(bound.First().route),
                Hosts: bound.SelectMany(static each => ListHosts(each.route, each.listener.Definition)).Distinct().Take(ItemsMax + 1)));
        foreach (var route in routes.OrderBy(static route => route.Items * route.Hosts.Count()))
        {
            if (budget.TryAdd([.. route.Hosts], route.Items) is not { } needed) continue;
            excessive[route.Entry] = $"the route expands to at least {needed} host names, matches, services and header changes, and "
                + $"only {ItemsMax - budget._items} of the gateway's {ItemsMax} are left; use fewer of them, or another gateway";
        }

        return excessive;
    }

    /// <summary>Returns the items of a route in one virtual host.</summary>
    public static long Count(HttpRouteConfigEntry route) => (route.Rules ?? []).Sum(static rule =>
    {
        long action = Count(rule.Filters, rule.ResponseFilters)
            + (rule.Services ?? []).Sum(static service => Count(service.Name) + Count(service.Filters, service.ResponseFilters));
        return (rule.Matches ?? []).DefaultIfEmpty(new HttpRouteMatch()).Sum(match => action + Count(match.Path.Value)
            + (match.Headers ?? []).Concat(match.Query ?? []).Sum(static condition => Count(condition.Name, condition.Value)));
    });

    private static IEnumerable<(long, string)> ListHosts(HttpRouteConfigEntry route, ApiGatewayListener listener) =>
        GatewayBinder.FindHostnames(route, listener).Select(host => (listener.Port, host));

    private static long Count(string text, string value = "") => 1 + ((text.Length + value.Length) / CharactersPerItem);

    private static long Count(HttpRouteFilters request, HttpRouteResponseFilters response) =>
        (request.UrlRewrite is { } rewrite ? Count(rewrite.Path) : 0)
        + (request.RetryFilter is { } retry ? 1 + (retry.RetryOnStatusCodes?.Count ?? 0) + (retry.RetryOn?.Count ?? 0) : 0)
        + (request.Headers ?? []).Concat(response.Headers ?? []).Sum(static filter => (filter.Remove ?? []).Sum(static name => Count(name))
            + (filter.Add ?? SortedMap<string>.Empty).Concat(filter.Set ?? SortedMap<string>.Empty)
                .Sum(static header => Count(header.Key, header.Value)));

    /// <returns>Null if the route fits, otherwise the items that it needs.</returns>
    private long? TryAdd((long Port, string Host)[] hosts, long items)
    {
        // The route's names leave their virtual host, which is copied unless no other name remains in it.
        var moves = hosts.GroupBy(host => (host.Port, From: _hosts.GetValueOrDefault(host))).ToArray();
        long needed = hosts.Length + moves.Sum(move => items + (move.Key.From is { } from && from.Names > move.Count() ? from.Items : 0));
        if (_items + needed > ItemsMax) return needed;

        _items += needed;
        foreach (var move in moves)
        {
            var target = new VirtualHost((move.Key.From?.Items ?? 0) + items) { Names = move.Count() };
            move.Key.From?.Names -= target.Names;
            foreach ((long, string) host in move) _hosts[host] = target;
        }

        return null;
    }

    private sealed class VirtualHost(long items)
    {
        public long Items => items;

        public int Names { get; set; }
    }
}

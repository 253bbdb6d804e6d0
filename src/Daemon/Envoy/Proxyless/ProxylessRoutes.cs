using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>Adapts the routes of a discovery chain to what gRPC clients support.</summary>
internal static class ProxylessRoutes
{
    /// <param name="chain">Null for a name that cannot have instances.</param>
    public static JsonArray Create(IMeshSnapshot snapshot, string listener, CompiledDiscoveryChain? chain)
    {
        if (chain is null) return CreateUnreachable(listener);
        if (chain.Nodes.Any(static pair => HasIgnoredSettings(pair.Value)))
        {
            snapshot.Warn($"service {chain.ServiceName}: proxyless gRPC clients ignore PrefixRewrite, RetryOnStatusCodes, IdleTimeout " +
                "and header modifiers");
        }

        // Older clients reject the matchers that replaced the deprecated ones.
        var routes = new ChainRoutes(chain, EnvoyVersion.OldestSupported, target => new ClusterName(listener, target.Id).ToString());
        return routes.Definitions.Where(route => CanMatch(route) && HasValidPatterns(snapshot, chain.ServiceName, route))
            .Select(route => AdaptAction(routes.Create(AdaptDefinition(route)))).ToJsonArray();
    }

    /// <summary>Routes all calls to a cluster without endpoints.</summary>
    public static JsonArray CreateUnreachable(string listener) =>
        new(Routes.Route(new JsonObject { ["cluster"] = new ClusterName(listener, "").ToString() }));

    /// <summary>One invalid regular expression makes a client reject all routes, or crash.</summary>
    private static bool HasValidPatterns(IMeshSnapshot snapshot, string service, DiscoveryRoute route)
    {
        if (route.Definition?.Match?.Http is not { } http) return true;
        foreach (string pattern in (http.Header ?? []).Select(static header => header.Regex).Append(http.PathRegex))
        {
            if (GoRegex.TryParse(pattern, out _, out string error, out bool exceedsLimit) || exceedsLimit) continue;
            snapshot.Warn($"service {service}: proxyless gRPC clients do not get a route with an invalid regular expression: {error}");
            return false;
        }

        return true;
    }

    private static bool HasIgnoredSettings(DiscoveryGraphNode node) =>
        (node.Routes ?? []).Any(static route => route.Definition?.Destination is { PrefixRewrite.Length: > 0 } or { IdleTimeoutNs: not 0 }
            or { RetryOnStatusCodes.Count: > 0 } or { RequestHeaders: not null } or { ResponseHeaders: not null })
        || (node.Splits ?? []).Any(static split => split.Definition is { RequestHeaders: not null } or { ResponseHeaders: not null });

    /// <summary>Every gRPC call is a POST request without query parameters.</summary>
    private static bool CanMatch(DiscoveryRoute route) => route.Definition?.Match?.Http is not { } http
        || (http.QueryParam is null or [] && (http.Methods is null or [] || http.Methods.Contains("POST")));

    private static DiscoveryRoute AdaptDefinition(DiscoveryRoute route)
    {
        ServiceRouteHttpMatch http = route.Definition?.Match?.Http ?? new();
        ServiceRouteDestination destination = route.Definition?.Destination ?? new();
        IEnumerable<string> retryOn = destination.RetryOn ?? [];
        if (destination.RetryOnConnectFailure || retryOn.Contains("connect-failure")) retryOn = retryOn.Append("unavailable");
        var supported = new ServiceRouteDestination
        {
            RequestTimeoutNs = destination.RequestTimeoutNs,
            NumRetries = destination.NumRetries,
            // Clients ignore the conditions that are not gRPC statuses.
            RetryOn = [.. retryOn],
        };

        // Clients cannot match the pseudo-header :method, and some compare header names with their lowercase metadata keys.
        http = http with
        {
            Methods = null,
            Header = http.Header?.Select(static header => header with { Name = header.Name.ToLowerInvariant() }).ToArray(),
        };
        return route with { Definition = new ServiceRoute(new ServiceRouteMatch(http), supported) };
    }

    private static JsonObject AdaptAction(JsonObject route)
    {
        JsonObject action = route["route"]!.AsObject();
        if (action["timeout"] is { } timeout && action.Remove("timeout"))
            action["max_stream_duration"] = new JsonObject { ["max_stream_duration"] = timeout };

        // Some clients do not load a cluster without weight, so it must count as new once it gets a weight.
        action["weighted_clusters"]?["clusters"]!.AsArray().RemoveAll(static split => (int)split!["weight"]! == 0);
        action["hash_policy"]?.AsArray().RemoveAll(static policy => policy!["header"] is null);
        foreach (JsonNode header in ListenerJson.GetItems(action, "hash_policy").Select(static policy => policy["header"]!))
            header["header_name"] = ((string)header["header_name"]!).ToLowerInvariant();
        return route;
    }
}

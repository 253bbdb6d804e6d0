using System.Text.Json.Nodes;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds route configurations and their parts.</summary>
internal static class Routes
{
    /// <summary>Builds a route configuration for RDS.</summary>
    public static JsonObject Configuration(ProxyContext proxy, string name, params IEnumerable<JsonObject> virtualHosts) => new()
    {
        ["name"] = name,
        ["virtual_hosts"] = virtualHosts.ToJsonArray(),
        // With validation, one missing cluster disables every route.
        ["validate_clusters"] = proxy.Mesh.ValidateClusters ? true : null,
    };

    /// <param name="domains">Null for all domains.</param>
    public static JsonObject VirtualHost(string name, JsonArray routes, IEnumerable<string>? domains = null) =>
        new() { ["name"] = name, ["domains"] = (domains ?? ["*"]).ToJsonArray(), ["routes"] = routes };

    /// <summary>Builds a route with a <c>RouteAction</c>.</summary>
    /// <param name="path">The exact path to match, or empty for all requests.</param>
    public static JsonObject Route(JsonObject action, string path = "") => new()
    {
        ["match"] = path.Length > 0 ? new JsonObject { ["path"] = path } : new JsonObject { ["prefix"] = "/" },
        ["route"] = action,
    };
}

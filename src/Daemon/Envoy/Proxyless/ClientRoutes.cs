using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>A route configuration for gRPC clients, from which a stream can derive variants. Immutable; compares by content.</summary>
internal sealed class ClientRoutes : IEquatable<ClientRoutes>
{
    /// <summary>Has the form of a gRPC method, because some clients ignore a route with any other path.</summary>
    private const string StandbyPath = "/consul.Standby/Unused";

    private readonly string _routes;

    /// <param name="routes">The last route matches every call.</param>
    public ClientRoutes(string listener, JsonArray routes)
    {
        _routes = routes.ToJsonString();
        Clusters = [.. FindClusterNames(routes).Select(static name => (string)name!).Distinct()];
        var configuration = new JsonObject { ["name"] = listener, ["virtual_hosts"] = new JsonArray(Routes.VirtualHost(listener, routes)) };
        Resource = XdsResource.Create(ResourceType.Route, configuration);
    }

    public XdsResource Resource { get; }

    /// <summary>The clusters that the routes name.</summary>
    public IReadOnlyList<string> Clusters { get; }

    public ClientRoutes RenameClusters(Func<string, string> rename)
    {
        if (Clusters.All(cluster => rename(cluster) == cluster)) return this;
        JsonArray routes = CopyRoutes();
        foreach (JsonNode name in FindClusterNames(routes).ToArray()) name.Parent![name.GetPropertyName()] = rename((string)name!);
        return new ClientRoutes(Resource.Name, routes);
    }

    /// <summary>Names more clusters in routes that no call reaches, so that a client loads the clusters without using them.</summary>
    public ClientRoutes AddStandby(IEnumerable<string> clusters)
    {
        JsonArray routes = CopyRoutes();
        foreach (string cluster in clusters) routes.Add((JsonNode)Routes.Route(new JsonObject { ["cluster"] = cluster }, StandbyPath));
        return new ClientRoutes(Resource.Name, routes);
    }

    public bool Equals(ClientRoutes? other) => Resource.Equals(other?.Resource);

    public override bool Equals(object? obj) => Equals(obj as ClientRoutes);

    public override int GetHashCode() => Resource.GetHashCode();

    private static IEnumerable<JsonNode> FindClusterNames(JsonArray routes) => routes.Select(static route => route!["route"]!).SelectMany(
        static action => action["cluster"] is { } name
            ? [name] : ListenerJson.GetItems(action["weighted_clusters"]!.AsObject(), "clusters").Select(static split => split["name"]!));

    private JsonArray CopyRoutes() => JsonNode.Parse(_routes)!.AsArray();
}

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>One of the four types of xDS resources.</summary>
internal sealed class ResourceType
{
    public const string UrlPrefix = "type.googleapis.com/";

    private ResourceType(string message) => (Message, Url) = (message, UrlPrefix + message);

    public static ResourceType Cluster { get; } = new("envoy.config.cluster.v3.Cluster");

    public static ResourceType Endpoints { get; } = new("envoy.config.endpoint.v3.ClusterLoadAssignment");

    public static ResourceType Listener { get; } = new("envoy.config.listener.v3.Listener");

    public static ResourceType Route { get; } = new("envoy.config.route.v3.RouteConfiguration");

    public static IReadOnlyList<ResourceType> All { get; } = [Cluster, Endpoints, Listener, Route];

    /// <summary>The full name of the protobuf message.</summary>
    public string Message { get; }

    public string Url { get; }

    public static ResourceType? FromUrl(string url) => All.FirstOrDefault(type => type.Url == url);

    public override string ToString() => Url;
}

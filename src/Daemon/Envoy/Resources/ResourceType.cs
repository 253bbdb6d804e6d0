namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>A type of xDS resources.</summary>
internal sealed class ResourceType
{
    public const string UrlPrefix = "type.googleapis.com/";

    private ResourceType(string message) => (Message, Url) = (message, UrlPrefix + message);

    public static ResourceType Cluster { get; } = new("envoy.config.cluster.v3.Cluster");

    public static ResourceType Endpoints { get; } = new("envoy.config.endpoint.v3.ClusterLoadAssignment");

    public static ResourceType Listener { get; } = new("envoy.config.listener.v3.Listener");

    public static ResourceType Route { get; } = new("envoy.config.route.v3.RouteConfiguration");

    public static ResourceType Secret { get; } = new("envoy.extensions.transport_sockets.tls.v3.Secret");

    public static ResourceType ExtensionConfig { get; } = new("envoy.config.core.v3.TypedExtensionConfig");

    /// <summary>The types that all clients use. Only API gateways and sidecars with dynamic updates have the others.</summary>
    public static IReadOnlyList<ResourceType> All { get; } = [Cluster, Endpoints, Listener, Route];

    /// <summary>The full name of the protobuf message.</summary>
    public string Message { get; }

    public string Url { get; }

    public static ResourceType? FromUrl(string url) =>
        url == Secret.Url ? Secret : url == ExtensionConfig.Url ? ExtensionConfig : All.FirstOrDefault(type => type.Url == url);

    public override string ToString() => Url;
}

using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>A resource for gRPC clients.</summary>
/// <param name="IsPlaceholder">
/// The name refers to nothing, and the resource makes calls fail immediately. A client that has an earlier version keeps that version,
/// so that its calls succeed until it has applied the route that no longer uses the name.
/// </param>
internal sealed record ProxylessResource(XdsResource Resource, bool IsPlaceholder = false)
{
    /// <summary>Stands for the result of <see cref="ProxylessQuery.CreateDenied"/>, so that a stream need not retain it.</summary>
    public static ProxylessResource Denied { get; } = new(new XdsResource("", [], []), IsPlaceholder: true) { IsEmpty = true };

    /// <summary>Whether the resource is an assignment without endpoints.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The failover targets whose instances an assignment lacks, because they have not been loaded.</summary>
    public ValueList<string> PendingTargets { get; init; } = new([]);

    /// <summary>Null unless the resource is a route configuration.</summary>
    public ClientRoutes? Routes { get; init; }
}

using Consul.Fast.Daemon.Envoy.Proxyless;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>Selects the variant of one route configuration that one client gets. Pure; not thread safe.</summary>
/// <remarks>
/// <para>
/// grpc-go applies a route before its balancer has the route's new clusters, and fails the calls in between. The previous routes therefore
/// stay in effect, with the new clusters on standby, until the client has been sent the assignments of those clusters.
/// </para>
/// <para>
/// grpc-java treats an empty assignment as an error, and continues to call the previous endpoints. The routes therefore move to the next
/// generation of an emptied cluster. Both generations get later endpoints, so calls that wait for a connection succeed on either.
/// </para>
/// </remarks>
/// <param name="assignments">The same stream's subscription to assignments.</param>
internal sealed class RouteRollout(Subscription assignments)
{
    /// <summary>How long new routes wait for their clusters, whose instances may be unreachable.</summary>
    public static readonly TimeSpan StandbyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The name of the current generation of each cluster in <see cref="_configured"/>.</summary>
    private Dictionary<string, string> _generations = [];
    private ClientRoutes? _configured;

    /// <summary>The routes that carry the client's calls.</summary>
    private ClientRoutes? _active;

    /// <summary>The routes that wait for their clusters; null if there are none.</summary>
    private ClientRoutes? _next;
    private ProxylessResource? _selected;

    /// <summary>When <see cref="Advance"/> must be called again, because waiting routes time out; null if no routes wait.</summary>
    public TimeSpan? Deadline { get; private set; }

    /// <summary>Returns the route configuration that the client should have now.</summary>
    /// <param name="configured">The routes according to the config entries.</param>
    /// <param name="now">A monotonic time.</param>
    public ProxylessResource Advance(ClientRoutes configured, TimeSpan now)
    {
        if (!configured.Equals(_configured) || _generations.Values.Any(assignments.WasEmptied))
        {
            _generations = configured.Clusters.ToDictionary(static cluster => cluster, SelectGeneration);
            _configured = configured;
            _next = configured.RenameClusters(cluster => _generations[cluster]);
            _selected = null;
            Deadline ??= now + StandbyTimeout;
        }

        if (_next is null) return _selected!;
        string[] added = [.. _next.Clusters.Except((_active ?? _next).Clusters)];
        if (now < Deadline && !added.All(assignments.WasSent)) return _selected ??= new(_active!.AddStandby(added).Resource);
        (_active, _next, Deadline) = (_next, null, null);
        return _selected = new(_active.Resource);
    }

    private string SelectGeneration(string cluster)
    {
        ClusterName name = _generations.TryGetValue(cluster, out string? current) ? ClusterName.Parse(current) : FindRequested(cluster);
        while (assignments.WasEmptied(name.ToString())) name = name with { Generation = unchecked(name.Generation + 1) };
        return name.ToString();
    }

    /// <summary>Returns the latest generation that the client has requested, so that a reconnecting client keeps its cluster.</summary>
    private ClusterName FindRequested(string cluster)
    {
        string prefix = cluster + ClusterName.Separator;
        ClusterName first = ClusterName.Parse(cluster);
        return assignments.Names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(ClusterName.Parse)
            .Where(name => name.TargetId == first.TargetId).Append(first).MaxBy(static name => name.Generation);
    }
}

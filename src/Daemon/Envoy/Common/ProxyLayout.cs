using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>The resources of a proxy, with queries in place of its endpoints, so that an endpoint change leaves it unchanged.</summary>
internal sealed record ProxyLayout(
    ResourceSet Clusters, ResourceSet Listeners, ResourceSet Routes, ValueList<MeshQuery<XdsResource>> Assignments)
{
    /// <summary>Whether resources are missing only because their data is still loading, so that Envoy must keep those it holds.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The certificates that an API gateway's listeners load by SDS.</summary>
    public ResourceSet Secrets { get; init; } = ResourceSet.Empty;
}

/// <summary>Collects the resources of a proxy. Of several resources with the same type and name, the first is used.</summary>
internal sealed class ProxyLayoutBuilder
{
    private readonly List<XdsResource> _clusters = [];
    private readonly List<XdsResource> _listeners = [];
    private readonly List<XdsResource> _routes = [];
    private readonly List<MeshQuery<XdsResource>> _assignments = [];

    /// <inheritdoc cref="ProxyLayout.IsPartial"/>
    public bool IsPartial { get; set; }

    /// <param name="assignment">The query for the endpoints of an EDS cluster.</param>
    public void AddCluster(JsonObject cluster, MeshQuery<XdsResource>? assignment = null)
    {
        _clusters.Add(XdsResource.Create(ResourceType.Cluster, cluster));
        if (assignment is not null) _assignments.Add(assignment);
    }

    /// <param name="assignment">Creates the query for the endpoints from the name that Envoy requests. Called only for EDS.</param>
    public void AddCluster(JsonObject cluster, Func<string, MeshQuery<XdsResource>> assignment)
    {
        AddCluster(cluster);
        _assignments.AddRange(_clusters[^1].Children.Select(assignment));
    }

    public void AddListener(JsonObject listener) => _listeners.Add(XdsResource.CreateListener(listener, access: null));

    public void AddListener(XdsResource listener) => _listeners.Add(listener);

    public void AddRoutes(JsonObject configuration) => _routes.Add(XdsResource.Create(ResourceType.Route, configuration));

    public void AddAll(ProxyLayoutBuilder other)
    {
        _clusters.AddRange(other._clusters);
        _listeners.AddRange(other._listeners);
        _routes.AddRange(other._routes);
        _assignments.AddRange(other._assignments);
    }

    public ProxyLayout Build()
    {
        List<XdsResource> clusters = [];
        foreach (XdsResource cluster in _clusters) clusters.Add(cluster.WithSharedCertificates(clusters.LastOrDefault()));
        return new(new(clusters), new(_listeners), new(_routes), new(_assignments)) { IsPartial = IsPartial };
    }
}

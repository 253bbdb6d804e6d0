namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>The resources of one type for one proxy, sorted by name. Of several with the same name, the first is kept. Immutable.</summary>
internal sealed class ResourceSet(IEnumerable<XdsResource> resources) : IEquatable<ResourceSet>
{
    private readonly XdsResource[] _items =
        [.. resources.DistinctBy(static resource => resource.Name).OrderBy(static resource => resource.Name, StringComparer.Ordinal)];

    public static ResourceSet Empty { get; } = new([]);

    public IReadOnlyList<XdsResource> Items => _items;

    public bool Equals(ResourceSet? other) => other is not null && _items.AsSpan().SequenceEqual(other._items);

    public override bool Equals(object? obj) => Equals(obj as ResourceSet);

    public override int GetHashCode() => _items.Length;
}

/// <summary>All resources of one proxy, generated from one snapshot.</summary>
internal sealed record ProxyResources(ResourceSet Clusters, ResourceSet Endpoints, ResourceSet Listeners, ResourceSet Routes)
{
    public ResourceSet this[ResourceType type] =>
        type == ResourceType.Cluster ? Clusters : type == ResourceType.Endpoints ? Endpoints
        : type == ResourceType.Listener ? Listeners : Routes;
}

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
    public DynamicResources Dynamic { get; init; } = DynamicResources.None;

    /// <summary>The certificates that an API gateway's listeners load by SDS.</summary>
    public ResourceSet Secrets { get; init; } = ResourceSet.Empty;

    /// <summary>Whether resources may be missing because their data is still loading. The client must then keep those it holds.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The listeners with intentions that cannot be sent without a certificate. Only their names and access are valid.</summary>
    public ResourceSet Withheld { get; init; } = ResourceSet.Empty;

    public ResourceSet this[ResourceType type] =>
        type == ResourceType.Cluster ? Clusters : type == ResourceType.Endpoints ? Endpoints
        : type == ResourceType.Listener ? Listeners : Routes;

    /// <summary>Returns the resources that remove every listener which enforces intentions.</summary>
    public ProxyResources WithoutProtectedListeners() => this with
    {
        Listeners = new ResourceSet(Listeners.Items.Where(static listener => !listener.IsProtected)),
        Dynamic = Dynamic with { Intentions = null },
        IsPartial = false,
    };
}

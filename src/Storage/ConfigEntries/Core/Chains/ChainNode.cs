namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>A mutable discovery chain node, used during compilation.</summary>
internal sealed class ChainNode(string type, string name)
{
    public string Type => type;

    public string Name => name;

    /// <summary>The key by which other nodes reference this node.</summary>
    public string Key { get; } = GetKey(type, name);

    public List<DiscoveryRoute>? Routes { get; init; }

    public List<DiscoverySplit>? Splits { get; set; }

    public DiscoveryResolver? Resolver { get; set; }

    public LoadBalancer? LoadBalancer { get; set; }

    /// <summary>The keys of this node's successors.</summary>
    public IEnumerable<string> Next =>
        Routes?.Select(static route => route.NextNode) ?? Splits?.Select(static split => split.NextNode) ?? [];

    public static string GetKey(string type, string name) => $"{type}:{name}";

    public DiscoveryGraphNode ToGraphNode() =>
        new() { Type = type, Name = name, Routes = Routes, Splits = Splits, Resolver = Resolver, LoadBalancer = LoadBalancer };
}

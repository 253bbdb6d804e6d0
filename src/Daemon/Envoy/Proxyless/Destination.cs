using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>What a listener name resolves to.</summary>
/// <param name="Name">Null if the name is malformed.</param>
/// <param name="Chain">Null if the name cannot have instances.</param>
internal sealed record Destination(ListenerName? Name, CompiledDiscoveryChain? Chain)
{
    /// <returns>Null until the discovery chain has been loaded.</returns>
    public static Destination? Load(IMeshSnapshot snapshot, string listener)
    {
        if (ListenerName.Parse(listener, snapshot.Agent) is not { } name) return new Destination(Name: null, Chain: null);
        if (name.Tag.Length > 0) return new Destination(name, CreateDefaultChain(name));
        var query = new ChainQuery(name.Service, name.Datacenter);
        if (snapshot.Get(query) is { } chain) return new Destination(name, chain);

        // The servers reject the query if Connect is disabled, or if the token may not read the service and thus sees no instances.
        return snapshot.IsRejected(query) ? new Destination(name, name.Connect ? null : CreateDefaultChain(name)) : null;
    }

    public static bool UsesRingHash(DiscoveryGraphNode? node) => node?.LoadBalancer?.Policy is "ring_hash" or "maglev";

    /// <summary>Returns the resolver whose primary target has this ID, or null.</summary>
    public DiscoveryGraphNode? FindResolver(string targetId) =>
        Chain?.Nodes.Select(static pair => pair.Value).FirstOrDefault(node => node.Resolver?.Target == targetId);

    /// <summary>
    /// Returns the targets of a resolver in failover order, without those in cluster peers: a gRPC client has no peer's roots, and cannot
    /// send the SNI that the peer's gateway needs.
    /// </summary>
    public IEnumerable<DiscoveryTarget> GetTargets(DiscoveryGraphNode? node) =>
        node?.Resolver is { } resolver ? Chain!.GetTargets(resolver).Where(static target => target.Peer.Length == 0) : [];

    private static CompiledDiscoveryChain CreateDefaultChain(ListenerName name)
    {
        string id = $"{name.Service}.default.{name.Datacenter}";
        var target = new DiscoveryTarget { Id = id, Service = name.Service, Datacenter = name.Datacenter };
        var node = new DiscoveryGraphNode { Type = DiscoveryGraphNode.ResolverType, Resolver = new(0, Default: true, id, Failover: null) };
        return new CompiledDiscoveryChain
        {
            ServiceName = name.Service,
            StartNode = id,
            Nodes = SortedMap<DiscoveryGraphNode>.Create([new(id, node)]),
            Targets = SortedMap<DiscoveryTarget>.Create([new(id, target)]),
        };
    }
}

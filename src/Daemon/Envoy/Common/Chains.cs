using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Navigates compiled discovery chains.</summary>
internal static class Chains
{
    public static DiscoveryGraphNode GetNode(this CompiledDiscoveryChain chain, string key) =>
        chain.Nodes.TryGetValue(key, out DiscoveryGraphNode node) ? node : throw Malformed(chain, $"lacks the node {key}");

    public static DiscoveryTarget GetTarget(this CompiledDiscoveryChain chain, string id) =>
        chain.Targets.TryGetValue(id, out DiscoveryTarget target) ? target : throw Malformed(chain, $"lacks the target {id}");

    /// <summary>Returns the primary target of a resolver node.</summary>
    public static DiscoveryTarget GetTarget(this CompiledDiscoveryChain chain, DiscoveryGraphNode node) => node.Resolver is { } resolver
        ? chain.GetTarget(resolver.Target) : throw Malformed(chain, $"has a {node.Type} where a resolver is required");

    /// <summary>Returns the primary target of a resolver, followed by its failover targets.</summary>
    public static IEnumerable<DiscoveryTarget> GetTargets(this CompiledDiscoveryChain chain, DiscoveryResolver resolver) =>
        (resolver.Failover?.Targets ?? []).Prepend(resolver.Target).Distinct().Select(chain.GetTarget);

    /// <summary>Returns whether no config entry affects the routing. Consul 1.10's chains lack the field <c>Default</c>.</summary>
    public static bool IsDefault(this CompiledDiscoveryChain chain) =>
        chain.GetNode(chain.StartNode).Resolver is { Default: true } resolver
        && chain.GetTarget(resolver.Target) is { Peer: "" } target && target.Service == chain.ServiceName;

    /// <summary>Returns whether <see cref="Peers.PeerService.LoadChain"/> has found no trust bundle for the target's peer.</summary>
    public static bool IsUntrusted(this DiscoveryTarget target) => target is { Peer.Length: > 0, Name: "" };

    /// <summary>Returns the name of a target's cluster. The prefix separates chains that were compiled with different overrides.</summary>
    public static string GetClusterName(this CompiledDiscoveryChain chain, DiscoveryTarget target)
    {
        string name = target.IsUntrusted() ? target.Id : target.Name;
        return chain.CustomizationHash.Length == 0 ? name : $"{chain.CustomizationHash}~{name}";
    }

    /// <summary>Returns the only cluster of a chain without a router or splitter.</summary>
    public static string GetClusterName(this CompiledDiscoveryChain chain) =>
        chain.GetClusterName(chain.GetTarget(chain.GetNode(chain.StartNode)));

    public static string GetStatPrefix(this CompiledDiscoveryChain chain) =>
        $"upstream.{chain.ServiceName}.{chain.Namespace}.{chain.Datacenter}";

    private static ResourceException Malformed(CompiledDiscoveryChain chain, string problem) =>
        new($"the discovery chain of {chain.ServiceName} {problem}");
}

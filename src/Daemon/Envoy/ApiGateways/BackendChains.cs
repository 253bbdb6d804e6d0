using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>Derives the discovery chain of a route's rule from the chains of its services.</summary>
internal static class BackendChains
{
    private const string SplitterKey = "splitter";

    /// <summary>The sum of a rule's weights, which are hundredths of a percent.</summary>
    private const int TotalWeight = 10_000;

    /// <summary>Removes a service's router, which the gateway's routes replace, and the nodes that only the router leads to.</summary>
    public static CompiledDiscoveryChain WithoutRouter(CompiledDiscoveryChain chain)
    {
        if (chain.GetNode(chain.StartNode).Routes is not [.., { NextNode: var start }]) return chain;
        HashSet<string> reached = [start, .. (chain.GetNode(start).Splits ?? []).Select(static split => split.NextNode)];
        var nodes = SortedMap<DiscoveryGraphNode>.Create(chain.Nodes.Where(node => reached.Contains(node.Key)));
        return chain with { StartNode = start, Nodes = nodes };
    }

    /// <summary>Returns a chain that starts with one splitter. A service's weight multiplies the weights of its own splitter.</summary>
    /// <param name="backends">At least one service, with its effective weight and its chain from <see cref="WithoutRouter"/>.</param>
    public static CompiledDiscoveryChain Split(IReadOnlyList<(HttpRouteService Service, CompiledDiscoveryChain Chain)> backends)
    {
        (HttpRouteService Service, DiscoverySplit Split)[] legs =
        [
            .. from backend in backends
               from split in backend.Chain.GetNode(backend.Chain.StartNode).Splits ?? [new(100, backend.Chain.StartNode)]
               select (backend.Service, split),
        ];
        int[] weights = Normalize([.. legs.Select(static leg => (double)leg.Service.Weight * leg.Split.Weight)]);
        var splitter = new DiscoveryGraphNode
        {
            Type = DiscoveryGraphNode.Splitter,
            Splits = [.. legs.Zip(weights, static (leg, weight) => CreateSplit(leg.Service, leg.Split, weight))],

            // A route has one hash policy for all its clusters.
            LoadBalancer = backends.Select(static backend => backend.Chain.GetNode(backend.Chain.StartNode).LoadBalancer)
                .FirstOrDefault(static balancer => ChainRoutes.HashPolicies(balancer) is not null),
        };
        return backends[0].Chain with
        {
            StartNode = SplitterKey,
            Nodes = SortedMap<DiscoveryGraphNode>.Create(
                backends.SelectMany(static backend => backend.Chain.Nodes).Append(new(SplitterKey, splitter))),
            Targets = SortedMap<DiscoveryTarget>.Create(backends.SelectMany(static backend => backend.Chain.Targets)),
        };
    }

    private static DiscoverySplit CreateSplit(HttpRouteService service, DiscoverySplit split, int weight) => split with
    {
        Weight = weight / 100f,
        Definition = new ServiceSplit(Weight: 0, service.Name, ServiceSubset: "", Namespace: "")
        {
            RequestHeaders = HttpRouteTranslation.Merge(service.Filters.Headers, split.Definition?.RequestHeaders),
            ResponseHeaders = HttpRouteTranslation.Merge(service.ResponseFilters.Headers, split.Definition?.ResponseHeaders),
        },
    };

    /// <summary>Scales weights so that they add up to <see cref="TotalWeight"/>. The largest weight gets the remainder.</summary>
    private static int[] Normalize(double[] weights)
    {
        double sum = weights.Sum();
        int[] scaled = [.. weights.Select(weight => (int)(weight * TotalWeight / sum))];
        scaled[Array.IndexOf(weights, weights.Max())] += TotalWeight - (int)scaled.Sum(static weight => (long)weight);
        return scaled;
    }
}

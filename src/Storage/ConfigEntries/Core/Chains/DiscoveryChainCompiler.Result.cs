using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Builds the compiled chain from the assembled nodes.</summary>
internal sealed partial class DiscoveryChainCompiler
{
    /// <summary>Returns the compiled chain, or null if the entries are inconsistent.</summary>
    public CompiledDiscoveryChain? Compile()
    {
        if (!TryAssemble()) return null;
        Flatten();
        string protocol = Protocol;
        if (request.OverrideProtocol.Length > 0 && request.OverrideProtocol != protocol)
        {
            protocol = request.OverrideProtocol;
            _protocolCounts = true;
        }

        ServiceConfigEntry? defaults = entries.Service(request.Service);
        return new CompiledDiscoveryChain
        {
            ServiceName = request.Service,
            Namespace = Namespace,
            Partition = request.HasPartitions ? ChainTarget.DefaultPartition : "",
            Datacenter = request.Datacenter,
            Default = request.HasPartitions && IsDefaultChain(),
            ServiceMeta = request.HasPartitions ? defaults?.Meta : null,
            EnvoyExtensions = [.. entries.ProxyDefaults?.EnvoyExtensions ?? [], .. defaults?.EnvoyExtensions ?? []],
            CustomizationHash = CustomizationHash.Compute(
                _gatewayCounts ? request.OverrideMeshGateway : "",
                _protocolCounts ? request.OverrideProtocol : "",
                _timeoutCounts ? request.OverrideConnectTimeoutNs : 0),
            Protocol = protocol,
            StartNode = StartNode,
            Nodes = SortedMap<DiscoveryGraphNode>.Create(Reachable().Select(key => KeyValuePair.Create(key, _nodes[key].ToGraphNode()))),
            Targets = SortedMap<DiscoveryTarget>.Create(
                _usedTargets.Select(id => KeyValuePair.Create(id, _targets[id].ToDiscoveryTarget()))),
        };
    }

    private bool IsDefaultChain() => _nodes[StartNode].Resolver is { Default: true } resolver
        && _targets[resolver.Target] is { IsOfPeer: false } target && target.Service == request.Service;

    /// <summary>Returns a path through routers and splitters that contains a cycle, or null if there is none.</summary>
    private List<string>? FindCircle()
    {
        var way = new List<string>();
        var onPath = new HashSet<string>(StringComparer.Ordinal);
        var done = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string?>([StartNode]);
        while (open.TryPop(out string? key))
        {
            if (key is null)
            {
                // All successors of the last node on the path have been visited.
                done.Add(way[^1]);
                onPath.Remove(way[^1]);
                way.RemoveAt(way.Count - 1);
                continue;
            }

            if (done.Contains(key)) continue;
            way.Add(key);
            if (!onPath.Add(key)) return way;
            open.Push(null);
            foreach (string next in _nodes[key].Next) open.Push(next);
        }

        return null;
    }

    /// <summary>Replaces nested splitters with their legs until none remain.</summary>
    private void Flatten()
    {
        bool changes = true;
        while (changes)
        {
            changes = false;
            foreach (ChainNode node in _nodes.Values)
            {
                if (node.Splits is not { } splits || !splits.Exists(IsSplitter)) continue;
                node.Splits = [.. splits.SelectMany(split => IsSplitter(split) ? Legs(split) : [split])];
                changes = true;
            }
        }
    }

    private bool IsSplitter(DiscoverySplit split) => _nodes[split.NextNode].Splits is not null;

    private IEnumerable<DiscoverySplit> Legs(DiscoverySplit split) => _nodes[split.NextNode].Splits!.Select(
        leg => new DiscoverySplit(SplitWeight.Round(split.Weight * leg.Weight / 100), leg.NextNode)
        {
            Definition = Inherit(split.Definition, leg.Definition),
        });

    /// <summary>Adds the header changes of an outer split to an inner split, whose own changes take precedence.</summary>
    private static ServiceSplit? Inherit(ServiceSplit? outer, ServiceSplit? inner) => outer is null || inner is null
        ? inner ?? outer
        : inner with
        {
            RequestHeaders = Inherit(outer.RequestHeaders, inner.RequestHeaders),
            ResponseHeaders = Inherit(outer.ResponseHeaders, inner.ResponseHeaders),
        };

    private static HttpHeaderModifiers? Inherit(HttpHeaderModifiers? outer, HttpHeaderModifiers? inner) => outer is null || inner is null
        ? inner ?? outer
        : new HttpHeaderModifiers
        {
            Add = SortedMap<string>.Create((outer.Add ?? SortedMap<string>.Empty).Concat(inner.Add ?? SortedMap<string>.Empty)),
            Set = SortedMap<string>.Create((outer.Set ?? SortedMap<string>.Empty).Concat(inner.Set ?? SortedMap<string>.Empty)),
            Remove = [.. (outer.Remove ?? []).Union(inner.Remove ?? [])],
        };

    private HashSet<string> Reachable()
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string>([StartNode]);
        while (open.TryPop(out string? key))
        {
            if (!found.Add(key)) continue;
            foreach (string next in _nodes[key].Next) open.Push(next);
        }

        return found;
    }
}

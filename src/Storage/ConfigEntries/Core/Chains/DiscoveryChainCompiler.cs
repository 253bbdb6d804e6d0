namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Compiles a service's discovery chain: its router, then splitters, and finally resolvers that select instances. All servers must accept
/// and reject the same sets of entries, and report the first error encountered. Single use.
/// </summary>
internal sealed partial class DiscoveryChainCompiler(DiscoveryChainQuery request, DiscoveryChainEntries entries)
{
    private const string Namespace = "default";

    private readonly Dictionary<string, ChainNode> _nodes = new(StringComparer.Ordinal);
    private readonly bool _isPlain = request.OverrideProtocol.Length > 0 && !Protocols.IsHttpLike(request.OverrideProtocol);
    private bool _needsHttp;
    private bool _protocolCounts;

    /// <summary>The protocol shared by all services in the chain.</summary>
    public string Protocol { get; private set; } = "";

    /// <summary>The type of the chain's start node.</summary>
    public string StartType => _nodes[StartNode].Type;

    /// <summary>The compilation error, or null.</summary>
    public string? Error { get; private set; }

    private string StartNode { get; set; } = "";

    /// <summary>Assembles all nodes, which is enough to validate the entries.</summary>
    /// <returns>False if the entries are inconsistent.</returns>
    public bool TryAssemble()
    {
        if (request.Service.Length == 0) return Reject("serviceName is required");
        ChainNode? start = Usable(entries.Router) is { } router ? Route(router) : SplitterOrResolver(request.Service, Namespace);
        if (start is null) return false;
        StartNode = start.Key;
        if (FindCircle() is { } circle) return Reject($"detected circular reference: [{string.Join(" -> ", circle)}]");
        return !_needsHttp || Protocols.IsHttpLike(Protocol) || Reject(
            $"discovery chain \"{request.Service}\" uses a protocol \"{Protocol}\" "
            + "that does not permit advanced routing or splitting behavior");
    }

    /// <summary>Routers and splitters are skipped when the request overrides their protocol.</summary>
    private T? Usable<T>(T? entry)
        where T : class, IConfigEntry
    {
        if (entry is null || !_isPlain) return entry;
        _protocolCounts = true;
        return null;
    }

    private ChainNode? Route(ServiceRouterConfigEntry router)
    {
        var node = new ChainNode(DiscoveryGraphNode.Router, NodeName(router.Name)) { Routes = [] };
        _needsHttp = true;
        if (!UsesProtocolOf(router.Name)) return null;
        foreach (ServiceRoute route in router.Routes ?? [])
        {
            string service = route.Destination is { Service.Length: > 0 } destination ? destination.Service : request.Service;
            string @namespace = route.Destination is { Namespace.Length: > 0 } other ? other.Namespace : Namespace;
            ChainNode? next = route.Destination is { ServiceSubset: { Length: > 0 } subset }
                ? Resolve(Target(service, subset, @namespace))
                : SplitterOrResolver(service, @namespace);
            if (next is null) return null;
            node.Routes.Add(new DiscoveryRoute(route, next.Key));
        }

        if (SplitterOrResolver(router.Name, Namespace) is not { } rest) return null;
        node.Routes.Add(new DiscoveryRoute(Rest(router.Name), rest.Key));
        return _nodes[node.Key] = node;
    }

    /// <summary>Returns the catch-all route for requests that match no other route.</summary>
    private static ServiceRoute Rest(string service) => new(
        new ServiceRouteMatch(new ServiceRouteHttpMatch { PathPrefix = "/" }),
        new ServiceRouteDestination { Service = service, Namespace = Namespace });

    private ChainNode? SplitterOrResolver(string service, string @namespace)
    {
        ChainTarget target = Target(service, "", @namespace);
        return Split(service) ?? (Error is null ? Resolve(target) : null);
    }

    /// <summary>
    /// Builds a service's splitter node and all splitters it references. Returns null if the service has no splitter or an error occurred.
    /// </summary>
    private ChainNode? Split(string service)
    {
        ChainNode? first = SplitterNode(service, out ServiceSplitterConfigEntry? entry);
        if (first is null || entry is null) return first;
        // Iterate, because splitters can be nested deeply enough to overflow the call stack.
        var open = new Stack<(ServiceSplitterConfigEntry Entry, string Service, ChainNode Node)>();
        open.Push((entry, service, first));
        while (open.TryPeek(out (ServiceSplitterConfigEntry Entry, string Service, ChainNode Node) splitter))
        {
            IReadOnlyList<ServiceSplit> splits = splitter.Entry.Splits ?? [];
            if (splitter.Node.Splits!.Count == splits.Count)
            {
                _needsHttp = true;
                open.Pop();
                continue;
            }

            ServiceSplit split = splits[splitter.Node.Splits.Count];
            string next = split.Service.Length == 0 ? splitter.Service : split.Service;
            if (next != splitter.Service && split.ServiceSubset.Length == 0 && SplitterNode(next, out entry) is { } inner)
            {
                splitter.Node.Splits.Add(Leg(split, inner));
                if (entry is not null) open.Push((entry, next, inner));
                continue;
            }

            if (Resolve(Target(next, split.ServiceSubset, Namespace)) is not { } resolver) return null;
            splitter.Node.Splits.Add(Leg(split, resolver));
            // A proxy supports only one hash policy for all legs, so use the first one found.
            if (resolver.LoadBalancer is { } balancer && LoadBalancerRules.IsHashBased(balancer.Policy))
                splitter.Node.LoadBalancer ??= balancer;
        }

        return first;
    }

    /// <summary>Returns the node for a service's splitter, or null if it has none.</summary>
    /// <param name="entry">Set when the node is new and has no legs yet.</param>
    private ChainNode? SplitterNode(string service, out ServiceSplitterConfigEntry? entry)
    {
        entry = null;
        if (_nodes.TryGetValue(ChainNode.GetKey(DiscoveryGraphNode.Splitter, NodeName(service)), out ChainNode? known)) return known;
        entry = Usable(entries.Splitter(service));
        if (entry is null) return null;
        var node = new ChainNode(DiscoveryGraphNode.Splitter, NodeName(service)) { Splits = [] };
        return _nodes[node.Key] = node;
    }

    private bool UsesProtocolOf(string service)
    {
        if (entries.IsConsulLog && entries.Service(service) is null && Protocols.IsMalformed(entries.ProxyDefaults))
            return Reject("the protocol in proxy-defaults is not a string");
        string protocol = Protocols.Get(entries.Service(service), entries.ProxyDefaults);
        if (Protocol.Length == 0) Protocol = protocol;
        return Protocol == protocol || Reject(
            $"discovery chain \"{request.Service}\" uses inconsistent protocols; "
            + $"service \"{service}\" has \"{protocol}\" which is not \"{Protocol}\"");
    }

    private bool Reject(string error)
    {
        Error = error;
        return false;
    }

    private DiscoverySplit Leg(ServiceSplit split, ChainNode next) => new(split.Weight, next.Key)
    {
        Definition = request.HasPartitions || (split.RequestHeaders ?? split.ResponseHeaders) is not null ? split : null,
    };

    private string NodeName(string service) =>
        request.HasPartitions ? $"{service}.{Namespace}.{ChainTarget.DefaultPartition}" : $"{service}.{Namespace}";
}

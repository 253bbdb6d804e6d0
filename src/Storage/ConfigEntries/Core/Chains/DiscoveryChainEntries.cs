namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>The config entries relevant to one service's discovery chain, keyed by the names they were referenced by.</summary>
internal sealed class DiscoveryChainEntries
{
    private readonly Dictionary<string, ServiceSplitterConfigEntry?> _splitters = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ServiceResolverConfigEntry?> _resolvers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ServiceConfigEntry?> _services = new(StringComparer.Ordinal);

    private DiscoveryChainEntries(ProxyConfigEntry? proxyDefaults, ServiceRouterConfigEntry? router)
    {
        ProxyDefaults = proxyDefaults;
        Router = router;
    }

    public ProxyConfigEntry? ProxyDefaults { get; }

    /// <summary>The service's own router; routers of other services are not part of the chain.</summary>
    public ServiceRouterConfigEntry? Router { get; }

    /// <summary>
    /// Whether the chain is validated as in Consul's state machine. Consul applies local entries to a cluster peer's service of the same
    /// name, and rejects a malformed protocol.
    /// </summary>
    public bool IsConsulLog { get; private init; }

    public IEnumerable<ServiceResolverConfigEntry> Resolvers => _resolvers.Values.OfType<ServiceResolverConfigEntry>();

    public static DiscoveryChainEntries Collect(IConfigEntrySource source, string service, bool isConsulLog = false)
    {
        var entries = new DiscoveryChainEntries(
            source.Find<ProxyConfigEntry>(ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.Global),
            source.Find<ServiceRouterConfigEntry>(ConfigEntryKinds.ServiceRouter, service))
        {
            IsConsulLog = isConsulLog,
        };
        entries.Service(source, service);
        var waiting = new Queue<string>(entries.Router is { } router ? RelatedServices.Find(router) : [service]);
        var resolved = new Queue<string>();
        while (waiting.TryDequeue(out string? name))
        {
            if (entries._splitters.ContainsKey(name)) continue;
            entries.Service(source, name);
            var splitter = source.Find<ServiceSplitterConfigEntry>(ConfigEntryKinds.ServiceSplitter, name);
            entries._splitters.Add(name, splitter);
            resolved.Enqueue(name);
            Add(splitter, waiting);
        }

        while (resolved.TryDequeue(out string? name))
        {
            if (entries._resolvers.ContainsKey(name)) continue;
            entries.Service(source, name);
            var resolver = source.Find<ServiceResolverConfigEntry>(ConfigEntryKinds.ServiceResolver, name);
            entries._resolvers.Add(name, resolver);
            Add(resolver, resolved);
            if (isConsulLog && resolver?.Redirect is { Peer.Length: > 0 } redirect) resolved.Enqueue(redirect.Service);
        }

        return entries;
    }

    public ServiceSplitterConfigEntry? Splitter(string service) => _splitters.GetValueOrDefault(service);

    public ServiceResolverConfigEntry? Resolver(string service) => _resolvers.GetValueOrDefault(service);

    public ServiceConfigEntry? Service(string service) => _services.GetValueOrDefault(service);

    private static void Add(IConfigEntry? entry, Queue<string> waiting)
    {
        if (entry is null) return;
        foreach (string service in RelatedServices.Find(entry)) waiting.Enqueue(service);
    }

    private void Service(IConfigEntrySource source, string name)
    {
        if (!_services.ContainsKey(name))
            _services.Add(name, source.Find<ServiceConfigEntry>(ConfigEntryKinds.ServiceDefaults, name));
    }
}

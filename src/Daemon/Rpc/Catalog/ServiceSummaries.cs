using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Aggregates instances into per-service summaries.</summary>
internal static class ServiceSummaries
{
    private const string ExternalSource = "external-source";
    private const string TransparentMode = "transparent";

    /// <summary>The sorted service names from the previous call, cached because the set of services rarely changes.</summary>
    private static volatile string[] s_names = [];

    /// <param name="instances">The instances, ordered by node.</param>
    /// <param name="links">The links between gateways and services.</param>
    /// <returns>The summaries, ordered by name and computed lazily.</returns>
    public static IEnumerable<ServiceSummary> Summarize(IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        Dictionary<string, Service> services = Group(instances, namesNodes: true);
        ILookup<string, string> linked = links.ToLookup(static link => link.Gateway, static link => link.Service);
        // Ignore the links of gateways that have no instances.
        HashSet<string> reached = [.. links.Where(link => services.ContainsKey(link.Gateway)).Select(static link => link.Service)];
        foreach (Service service in Sort(services))
        {
            ServiceSummary sum = service.Sum(service.HasProxy, withGateway: service.HasInstances && reached.Contains(service.Name));
            yield return linked.Count > 0 && linked.Contains(service.Name)
                ? sum with { GatewayConfig = new GatewaySummary(linked[service.Name].Count(), Addresses: null) } : sum;
        }
    }

    /// <summary>Returns the summaries of a dump, ordered by name. A local service precedes the imported services of its name.</summary>
    public static IEnumerable<ServiceSummary> Summarize(IndexedNodesWithGateways dump)
    {
        IEnumerable<ServiceSummary> local = Summarize(dump.Nodes ?? [], dump.Gateways ?? []);
        return dump.ImportedNodes is not { Count: > 0 } imported ? local : local
            .Concat(SummarizeByPeer(imported, static instances => Summarize(instances, links: [])))
            .OrderBy(static service => service.Name, StringComparer.Ordinal);
    }

    /// <summary>Summarizes each cluster peer's instances separately, because services of the same name are unrelated.</summary>
    public static IEnumerable<T> SummarizeByPeer<T>(
        IReadOnlyList<CheckServiceNode> imported, Func<IReadOnlyList<CheckServiceNode>, IEnumerable<T>> summarize) =>
        imported.GroupBy(static instance => instance.Node.PeerName).SelectMany(instances => summarize([.. instances]));

    /// <summary>Summarizes regular services and ingress gateways, omitting proxies and other gateways.</summary>
    /// <param name="instances">The instances, in any order.</param>
    /// <returns>The summaries, ordered by name.</returns>
    public static IReadOnlyList<ServiceSummary> SummarizeWithoutProxies(IEnumerable<CheckServiceNode> instances) =>
    [
        .. Group([.. instances.OrderBy(static one => one.Node.Name, StringComparer.Ordinal)], namesNodes: true).Values
            .Select(static service => service.Sum()).Where(static service => service.Kind is "" or ServiceKinds.IngressGateway)
            .OrderBy(static service => service.Name, StringComparer.Ordinal),
    ];

    /// <summary>Returns a brief summary of each service, ordered by name.</summary>
    public static IEnumerable<ServiceBrief> SummarizeBriefly(IReadOnlyList<CheckServiceNode> instances) =>
        Sort(Group(instances, namesNodes: false)).Select(static service => service.SumInBrief());

    private static Dictionary<string, Service> Group(IReadOnlyList<CheckServiceNode> instances, bool namesNodes)
    {
        var services = new Dictionary<string, Service>(instances.Count, StringComparer.Ordinal);
        foreach (CheckServiceNode instance in instances)
        {
            Find(services, instance.Service.Service).Add(instance, namesNodes);
            // A proxy's checks also count toward its destination service.
            if (instance.Service.Kind == ServiceKinds.ConnectProxy)
                Find(services, instance.Service.Proxy.DestinationServiceName).AddProxy(instance);
        }

        return services;
    }

    private static Service[] Sort(Dictionary<string, Service> services)
    {
        var sorted = new Service[services.Count];
        string[] names = s_names;
        int found = 0;
        if (names.Length == sorted.Length)
            while (found < names.Length && services.TryGetValue(names[found], out Service? service)) sorted[found++] = service;
        if (found == sorted.Length) return sorted;
        services.Values.CopyTo(sorted, 0);
        names = [.. services.Keys];
        Array.Sort(names, sorted, StringComparer.Ordinal);
        s_names = names;
        return sorted;
    }

    private static Service Find(Dictionary<string, Service> services, string name)
    {
        ref Service? service = ref CollectionsMarshal.GetValueRefOrAddDefault(services, name, out _);
        return service ??= new Service(name);
    }

    private sealed class Service(string name)
    {
        private string? _firstNode;
        private List<string>? _nodes;
        private IReadOnlyList<string>? _tags;
        private int _instances;
        private List<string>? _sources;
        private string _kind = "";
        private string _datacenter = "";
        private Node? _counted;
        private int _passing;
        private int _warning;
        private int _critical;
        private int _criticalInstances;
        private int _warningInstances;
        private List<string>? _criticalNodes;
        private List<string>? _failedNodes;
        private bool _hasProxy;
        private bool _isTransparent = true;

        public string Name => name;

        public bool HasInstances => _instances > 0;

        public bool HasProxy => _hasProxy;

        private string Peer => _counted?.PeerName ?? "";

        public void Add(CheckServiceNode instance, bool namesNode)
        {
            NodeService service = instance.Service;
            _instances++;
            if (_firstNode is null) _firstNode = instance.Node.Name;
            else if (namesNode) (_nodes ??= [_firstNode]).Add(instance.Node.Name);
            _kind = service.Kind;
            _datacenter = instance.Node.Datacenter;
            if (service.Tags is { Count: > 0 } tags) AddTags(tags);
            if (service.Meta?.TryGetValue(ExternalSource, out string source) == true && source.Length > 0) AddOnce(ref _sources, source);
            Count(instance);
            if (_critical + _warning > 0) CountIfFailing(instance);
        }

        public void AddProxy(CheckServiceNode proxy)
        {
            _hasProxy = true;
            _isTransparent &= proxy.Service.Proxy.Mode == TransparentMode;
            Count(proxy);
        }

        public ServiceSummary Sum(bool? withProxy = null, bool? withGateway = null)
        {
            _nodes?.Sort(StringComparer.Ordinal);
            return new ServiceSummary
            {
                Kind = _kind,
                Name = name,
                Datacenter = _datacenter,
                Tags = SortedTags(),
                Nodes = (IReadOnlyList<string>?)_nodes ?? (_firstNode is null ? null : (string[])[_firstNode]),
                ExternalSources = _sources,
                InstanceCount = _instances,
                ChecksPassing = _passing,
                ChecksWarning = _warning,
                ChecksCritical = _critical,
                TransparentProxy = _hasProxy && _isTransparent,
                PeerName = Peer,
                ConnectedWithProxy = withProxy,
                ConnectedWithGateway = withGateway,
            };
        }

        public ServiceBrief SumInBrief() => new(
            _kind, name, SortedTags(), _instances, _passing, _warning, _critical,
            _critical + _warning == 0 ? null : new FailingInstances(_criticalInstances, _warningInstances, _criticalNodes, _failedNodes),
            Peer);

        /// <summary>
        /// Merges an instance's tags. Most instances of a service have the same tags, in which case the list is reused without copying.
        /// </summary>
        private void AddTags(IReadOnlyList<string> tags)
        {
            if (_tags is null) _tags = tags;
            else if (!ReferenceEquals(_tags, tags) && tags.Any(tag => !_tags.Contains(tag))) _tags = [.. _tags.Union(tags)];
        }

        /// <summary>Returns the tags, sorted and deduplicated.</summary>
        private IReadOnlyList<string>? SortedTags()
        {
            for (int i = 1; i < _tags?.Count; i++)
                if (string.CompareOrdinal(_tags[i - 1], _tags[i]) >= 0) return Sort(_tags);
            return _tags;
        }

        private static string[] Sort(IReadOnlyList<string> tags)
        {
            string[] sorted = [.. tags];
            Array.Sort(sorted, StringComparer.Ordinal);
            int last = 0;
            for (int i = 1; i < sorted.Length; i++)
                if (sorted[i] != sorted[last]) sorted[++last] = sorted[i];
            return last + 1 == sorted.Length ? sorted : sorted[..(last + 1)];
        }

        /// <summary>
        /// Counts an instance's checks. Node checks are counted once per node, which relies on a node's instances being adjacent.
        /// </summary>
        private void Count(CheckServiceNode instance)
        {
            bool isNewNode = _counted?.Name != instance.Node.Name;
            _counted = instance.Node;
            for (int i = 0; i < instance.Checks.Count; i++)
            {
                HealthCheck check = instance.Checks[i];
                if (!isNewNode && check.ServiceId.Length == 0) continue;
                if (check.Status == CheckStatus.Passing) _passing++;
                else if (check.Status == CheckStatus.Warning) _warning++;
                else if (check.Status == CheckStatus.Critical) _critical++;
            }
        }

        private void CountIfFailing(CheckServiceNode instance)
        {
            bool isCritical = false, hasWarning = false;
            for (int i = 0; i < instance.Checks.Count; i++)
            {
                HealthCheck check = instance.Checks[i];
                hasWarning |= check.Status == CheckStatus.Warning;
                if (check.Status != CheckStatus.Critical) continue;
                isCritical = true;
                AddNode(ref _criticalNodes, instance.Node.Name);
                if (check.ServiceId.Length == 0) AddNode(ref _failedNodes, instance.Node.Name);
            }

            if (isCritical) _criticalInstances++;
            else if (hasWarning) _warningInstances++;
        }

        /// <summary>A node's instances are adjacent, so a duplicate can only be the last entry.</summary>
        private static void AddNode(ref List<string>? nodes, string node)
        {
            if (nodes is null || nodes[^1] != node) (nodes ??= []).Add(node);
        }

        private static void AddOnce(ref List<string>? texts, string text)
        {
            texts ??= [];
            if (!texts.Contains(text)) texts.Add(text);
        }
    }
}

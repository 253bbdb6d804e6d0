using Consul.Fast.Daemon.Calls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Summaries;

/// <summary>Sums instances up, service by service.</summary>
internal static class ServiceSummaries
{
    private const string ExternalSource = "external-source";
    private const string TransparentMode = "transparent";

    /// <summary>Of last time, in order: hardly any change brings other services.</summary>
    private static volatile string[] s_names = [];

    /// <param name="instances">Ordered by node.</param>
    /// <param name="links">What gateways lead to.</param>
    /// <returns>Ordered by name.</returns>
    public static IReadOnlyList<ServiceSummary> Of(IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        ServiceSummary[] services = Array.ConvertAll(Sort(Group(instances, namesNodes: true)), static service => service.Sum() with
        {
            ConnectedWithProxy = service.HasProxy,
            ConnectedWithGateway = false,
        });
        if (links.Count == 0) return services;
        // A gateway without instances leads nowhere.
        HashSet<string> known = [.. services.Select(static service => service.Name)];
        ILookup<string, string> gateways = links.ToLookup(static link => link.Service, static link => link.Gateway);
        ILookup<string, string> linked = links.ToLookup(static link => link.Gateway, static link => link.Service);
        return Array.ConvertAll(services, service => service with
        {
            ConnectedWithGateway = service.InstanceCount > 0 && gateways[service.Name].Any(known.Contains),
            GatewayConfig = linked.Contains(service.Name)
                ? new GatewaySummary(linked[service.Name].Count(), Addresses: null) : service.GatewayConfig,
        });
    }

    /// <summary>Without those that only stand for others.</summary>
    /// <param name="instances">In any order.</param>
    /// <returns>Ordered by name.</returns>
    public static IReadOnlyList<ServiceSummary> Alone(IEnumerable<CheckServiceNode> instances) =>
    [
        .. Group([.. instances.OrderBy(static one => one.Node.Name, StringComparer.Ordinal)], namesNodes: true).Values
            .Select(static service => service.Sum()).Where(static service => service.Kind is "" or ServiceKinds.IngressGateway)
            .OrderBy(static service => service.Name, StringComparer.Ordinal),
    ];

    /// <summary>The same with less of each.</summary>
    public static IReadOnlyList<ServiceBrief> InBrief(IReadOnlyList<CheckServiceNode> instances) =>
        Array.ConvertAll(Sort(Group(instances, namesNodes: false)), static service => service.SumInBrief());

    private static Dictionary<string, Service> Group(IReadOnlyList<CheckServiceNode> instances, bool namesNodes)
    {
        var services = new Dictionary<string, Service>(instances.Count, StringComparer.Ordinal);
        foreach (CheckServiceNode instance in instances)
        {
            Find(services, instance.Service.Service).Add(instance, namesNodes);
            // What a proxy suffers from, its service suffers from.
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
        Array.Sort(sorted, static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        s_names = Array.ConvertAll(sorted, static service => service.Name);
        return sorted;
    }

    private static Service Find(Dictionary<string, Service> services, string name)
    {
        if (services.TryGetValue(name, out Service? service)) return service;
        service = new Service(name);
        services.Add(name, service);
        return service;
    }

    private sealed class Service(string name)
    {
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
        private bool _hasProxy;
        private bool _isTransparent = true;

        public string Name => name;

        public bool HasProxy => _hasProxy;

        public void Add(CheckServiceNode instance, bool namesNode)
        {
            NodeService service = instance.Service;
            _instances++;
            if (namesNode) (_nodes ??= []).Add(instance.Node.Name);
            _kind = service.Kind;
            _datacenter = instance.Node.Datacenter;
            if (service.Tags is { Count: > 0 } tags) AddTags(tags);
            if (service.Meta?.TryGetValue(ExternalSource, out string source) == true && source.Length > 0) AddOnce(ref _sources, source);
            Count(instance);
        }

        public void AddProxy(CheckServiceNode proxy)
        {
            _hasProxy = true;
            _isTransparent &= proxy.Service.Proxy.Mode == TransparentMode;
            Count(proxy);
        }

        public ServiceSummary Sum()
        {
            _nodes?.Sort(StringComparer.Ordinal);
            return new ServiceSummary
            {
                Kind = _kind,
                Name = name,
                Datacenter = _datacenter,
                Tags = SortedTags(),
                Nodes = _nodes,
                ExternalSources = _sources,
                InstanceCount = _instances,
                ChecksPassing = _passing,
                ChecksWarning = _warning,
                ChecksCritical = _critical,
                TransparentProxy = _hasProxy && _isTransparent,
            };
        }

        public ServiceBrief SumInBrief() => new(_kind, name, SortedTags(), _instances, _passing, _warning, _critical);

        /// <summary>Most instances of a service have the same: then theirs are taken as they are.</summary>
        private void AddTags(IReadOnlyList<string> tags)
        {
            if (_tags is null) _tags = tags;
            else if (!ReferenceEquals(_tags, tags) && tags.Any(tag => !_tags.Contains(tag))) _tags = [.. _tags.Union(tags)];
        }

        /// <summary>Each once.</summary>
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

        /// <summary>Checks of a node count once, however many instances are on it; these come one after the other.</summary>
        private void Count(CheckServiceNode instance)
        {
            bool isNewNode = _counted?.Name != instance.Node.Name;
            _counted = instance.Node;
            foreach (HealthCheck check in instance.Checks)
            {
                if (!isNewNode && check.ServiceId.Length == 0) continue;
                if (check.Status == CheckStatus.Passing) _passing++;
                else if (check.Status == CheckStatus.Warning) _warning++;
                else if (check.Status == CheckStatus.Critical) _critical++;
            }
        }

        private static void AddOnce(ref List<string>? texts, string text)
        {
            texts ??= [];
            if (!texts.Contains(text)) texts.Add(text);
        }
    }
}

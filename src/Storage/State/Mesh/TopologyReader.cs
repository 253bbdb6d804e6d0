using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Computes a service's upstreams and downstreams: those declared by proxies and gateways and, for transparent proxies, those that
/// intentions allow.
/// </summary>
internal sealed class TopologyReader(ClusterState state, string datacenter, bool defaultAllow, WatchSet? watches)
{
    private const string Transparent = "transparent";

    private static readonly string[] s_routing =
        [ConfigEntryKinds.ServiceRouter, ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver];

    private ulong _index;

    public QueryResult<ServiceTopology> Read(string service, string kind)
    {
        string protocol = Take(state.MetricsProtocol(service, kind, watches));
        IReadOnlyList<ServiceInstance> proxies = kind.Length > 0 ? [] : Take(state.ConnectServiceNodes(service, watches));
        bool takesAllCalls = proxies.Any(static proxy => proxy.Service.Proxy.Mode == Transparent);

        Dictionary<string, string> called = Registered(Take(state.RegisteredCalls(service, isCaller: true, watches)));
        if (takesAllCalls) AddPossible(service, isCaller: true, called);
        IReadOnlyList<CheckServiceNode> upstreams = [.. GetInstances(called.Keys)
            .Where(instance => takesAllCalls || called.GetValueOrDefault(GetName(instance)) == TopologySources.Registration)];
        MarkRouted(called, upstreams);

        Dictionary<string, string> callers = Registered(Take(state.GetSources(service, datacenter, watches))
            .SelectMany(source => Take(state.RegisteredCalls(source, isCaller: false, watches))));
        AddPossible(service, isCaller: false, callers);
        IReadOnlyList<CheckServiceNode> downstreams = KeepCalling(callers, GetInstances(callers.Keys));

        return new QueryResult<ServiceTopology>(_index, new ServiceTopology
        {
            MetricsProtocol = protocol,
            TransparentProxy = proxies.Count > 0 && proxies.All(static proxy => proxy.Service.Proxy.Mode == Transparent),
            Upstreams = upstreams,
            Downstreams = downstreams,
            UpstreamSources = SortedMap<string>.Create(called),
            DownstreamSources = SortedMap<string>.Create(callers),
            UpstreamDecisions = Decisions(service, isCaller: true, called.Keys),
            DownstreamDecisions = Decisions(service, isCaller: false, callers.Keys),
        });
    }

    private T Take<T>(QueryResult<T> read)
    {
        _index = Math.Max(_index, read.Index);
        return read.Value;
    }

    private static Dictionary<string, string> Registered(IEnumerable<string> names) =>
        names.Distinct(StringComparer.Ordinal).ToDictionary(static name => name, static _ => TopologySources.Registration);

    private void AddPossible(string service, bool isCaller, Dictionary<string, string> sources)
    {
        foreach ((string name, IntentionDecision decision) in Take(state.PossibleCalls(service, isCaller, defaultAllow, watches)))
        {
            sources.TryAdd(
                name,
                decision.HasExact ? TopologySources.ExactIntention
                    : decision.DefaultAllow ? TopologySources.DefaultAllow : TopologySources.WildcardIntention);
        }
    }

    /// <summary>Returns the services' instances and their proxies and gateways. Connect-native instances are listed only once.</summary>
    private List<CheckServiceNode> GetInstances(IEnumerable<string> services)
    {
        var instances = new List<CheckServiceNode>();
        foreach (string service in services)
        {
            instances.AddRange(Take(state.CheckServiceNodes(service, watches)));
            instances.AddRange(Take(state.CheckConnectServiceNodes(service, watches))
                .Where(static instance => instance.Service.Kind.Length > 0));
        }

        return instances;
    }

    /// <summary>Marks upstreams that have no instances but have a router, splitter or resolver entry.</summary>
    private void MarkRouted(Dictionary<string, string> called, IReadOnlyList<CheckServiceNode> upstreams)
    {
        HashSet<string> found = [.. upstreams.Select(static instance => instance.Service.Service)];
        foreach (string name in called.Keys.Except(found).ToArray())
        {
            if (s_routing.Any(kind => Take(state.ConfigEntry(kind, name, watches)) is not null)) called[name] = TopologySources.Routing;
        }
    }

    /// <summary>Filters out downstreams that are only allowed by intentions, unless they use a transparent proxy.</summary>
    private static List<CheckServiceNode> KeepCalling(Dictionary<string, string> callers, List<CheckServiceNode> instances)
    {
        HashSet<string> transparent =
            [.. instances.Where(static instance => instance.Service.Proxy.Mode == Transparent).Select(GetName)];
        foreach ((string name, string origin) in callers)
        {
            if (origin != TopologySources.Registration && !transparent.Contains(name)) callers.Remove(name);
        }

        return [.. instances.Where(instance => callers.ContainsKey(GetName(instance)))];
    }

    private SortedMap<IntentionDecision> Decisions(string service, bool isCaller, IEnumerable<string> others)
    {
        IReadOnlyList<Intention> intentions = Take(state.IntentionsFor(service, isCaller, watches));
        return SortedMap<IntentionDecision>.Create(others.Select(other => KeyValuePair.Create(other, IntentionDecision.From(
            IntentionDecision.Find(intentions, isCaller ? null : other, isCaller ? other : null), defaultAllow))));
    }

    /// <summary>Returns an instance's service name or, for a proxy, the name of its destination service.</summary>
    private static string GetName(CheckServiceNode instance) => instance.Service.Kind == ServiceKinds.ConnectProxy
        ? instance.Service.Proxy.DestinationServiceName : instance.Service.Service;
}

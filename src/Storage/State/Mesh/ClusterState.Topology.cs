using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Service topology queries.</summary>
public sealed partial class ClusterState
{
    /// <summary>Built once for all readers, because each registration wakes the query of every service with a transparent proxy.</summary>
    private string[]? _upstreamCandidates;

    /// <summary>Returns a service's upstreams and downstreams.</summary>
    /// <param name="kind">Empty for a typical service, or the ingress gateway kind.</param>
    /// <param name="datacenter">The local datacenter.</param>
    /// <param name="defaultAllow">Whether connections that match no intention are allowed.</param>
    public QueryResult<ServiceTopology> Topology(string service, string kind, string datacenter, bool defaultAllow, WatchSet? watches) =>
        new TopologyReader(this, datacenter, defaultAllow, watches).Read(service, kind);

    /// <summary>
    /// Returns the services that intentions allow as upstreams or downstreams of a typical service, whether or not they are in use.
    /// </summary>
    /// <param name="defaultAllow">Whether connections that match no intention are allowed.</param>
    public QueryResult<IReadOnlyList<KeyValuePair<string, IntentionDecision>>> PossibleCalls(
        string service, bool isCaller, bool defaultAllow, WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Services);
        var allowed = SelectAllowed(service, isCaller, defaultAllow, NamesInMesh(withIngress: !isCaller), watches);
        return new(Math.Max(allowed.Index, IndexOf(IndexNames.Services)), allowed.Value);
    }

    /// <summary>
    /// Returns the services that intentions allow a transparent proxy to connect to. A name with a virtual IP needs no instance, because
    /// its discovery chain may redirect or fail over to another service.
    /// </summary>
    /// <param name="defaultAllow">Whether connections that match no intention are allowed.</param>
    public QueryResult<IReadOnlyList<string>> PossibleUpstreams(string service, bool defaultAllow, WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Services);
        QueryResult<IReadOnlyList<string>> destinations = FindDestinations(watches);
        IEnumerable<string> withVirtualIps = Rows(VirtualIpPool.Assigned, [], watches)
            .Where(static row => row.Service.Peer.Length == 0).Select(static row => row.Service.ServiceName.Name);
        _upstreamCandidates ??= ListUpstreamCandidates(withVirtualIps, destinations.Value);
        var allowed = SelectAllowed(service, isCaller: true, defaultAllow, _upstreamCandidates, watches);
        ulong index = Math.Max(allowed.Index, Math.Max(IndexOf(IndexNames.Services), IndexOf(IndexNames.VirtualIps)));
        return new(Math.Max(index, destinations.Index), [.. allowed.Value.Select(static upstream => upstream.Key)]);
    }

    /// <summary>Returns the destinations outside the catalog that intentions allow a service to connect to.</summary>
    /// <param name="defaultAllow">Whether connections that match no intention are allowed.</param>
    public QueryResult<IReadOnlyList<string>> PossibleDestinations(string service, bool defaultAllow, WatchSet? watches)
    {
        QueryResult<IReadOnlyList<string>> destinations = FindDestinations(watches);
        var allowed = SelectAllowed(service, isCaller: true, defaultAllow, destinations.Value, watches);
        return new(Math.Max(allowed.Index, destinations.Index), [.. allowed.Value.Select(static destination => destination.Key)]);
    }

    private string[] ListUpstreamCandidates(IEnumerable<string> withVirtualIps, IReadOnlyList<string> destinations)
    {
        SortedSet<string> names = NamesInMesh(withIngress: false);
        names.UnionWith([.. withVirtualIps.Except([.. names, .. destinations, GatewayServices.Consul], StringComparer.OrdinalIgnoreCase)]);
        return [.. names];
    }

    /// <summary>Returns the names whose <c>service-defaults</c> define a destination outside the catalog.</summary>
    private QueryResult<IReadOnlyList<string>> FindDestinations(WatchSet? watches)
    {
        QueryResult<IReadOnlyList<IConfigEntry>> defaults = ConfigEntries(ConfigEntryKinds.ServiceDefaults, watches);
        IEnumerable<IConfigEntry> found = defaults.Value.Where(static entry => entry is ServiceConfigEntry { Destination: not null });
        return new(defaults.Index, [.. found.Select(static entry => entry.Name)]);
    }

    private QueryResult<IReadOnlyList<KeyValuePair<string, IntentionDecision>>> SelectAllowed(
        string service, bool isCaller, bool defaultAllow, IEnumerable<string> candidates, WatchSet? watches)
    {
        QueryResult<IReadOnlyList<Intention>> intentions = IntentionsFor(service, isCaller, watches);
        // A wildcard-to-wildcard intention overrides the default.
        if (intentions.Value is [.., { SourceName: ConfigEntryKinds.Wildcard, DestinationName: ConfigEntryKinds.Wildcard } all])
            defaultAllow = all.Action != SourceIntention.Deny;
        var possible = new List<KeyValuePair<string, IntentionDecision>>();
        foreach (string other in candidates)
        {
            if (other == service) continue;
            Intention? found = IntentionDecision.Find(intentions.Value, isCaller ? null : other, isCaller ? other : null);
            IntentionDecision decision = IntentionDecision.From(found, defaultAllow, permissionsAllow: true);
            if (decision.Allowed) possible.Add(new(other, decision));
        }

        return new(intentions.Index, possible);
    }

    /// <summary>
    /// Returns a service's upstreams or downstreams as declared in proxy registrations, with the index of the whole table.
    /// </summary>
    internal QueryResult<IReadOnlyList<string>> RegisteredCalls(string service, bool isCaller, WatchSet? watches)
    {
        IReadOnlyList<string> found = isCaller
            ? [.. Rows(MeshTopology.Table, RowKey.GetScope(service), watches).Select(static pair => pair.Called)]
            : [.. Rows(MeshTopology.Table, [], watches).Where(pair => pair.Called.Equals(service, StringComparison.OrdinalIgnoreCase))
                .Select(static pair => pair.Caller)];
        return new(IndexOf(IndexNames.MeshTopology), found);
    }

    /// <summary>Returns the services whose discovery chains can target a service, including the service itself.</summary>
    internal QueryResult<IReadOnlyList<string>> GetSources(string service, string datacenter, WatchSet? watches)
    {
        var entries = new ConfigEntrySource(this, watches);
        IEnumerable<string> names = ((string[])
            [ConfigEntryKinds.ServiceRouter, ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver])
            .SelectMany(entries.GetByKind).Select(static entry => entry.Name).Prepend(service).Distinct();
        var sources = new List<string>();
        foreach (string name in names)
        {
            var query = new DiscoveryChainQuery(name, datacenter, datacenter, TrustDomain: "");
            CompiledDiscoveryChain? chain = DiscoveryChain(query, watches).Value.Chain;
            if (chain?.Targets.Any(target => target.Value.Service == service && target.Value.Peer.Length == 0) == true) sources.Add(name);
        }

        return new(IndexOf(IndexNames.ConfigEntries), sources);
    }

    /// <summary>Returns a service's protocol or, for an ingress gateway, the protocol common to all its listeners.</summary>
    internal QueryResult<string> MetricsProtocol(string service, string kind, WatchSet? watches)
    {
        ulong index = IndexOf(IndexNames.ConfigEntries);
        if (kind != ServiceKinds.IngressGateway) return new(index, GetProtocol(service, watches));
        if (ConfigEntry(ConfigEntryKinds.IngressGateway, service, watches).Value is not IngressGatewayConfigEntry gateway)
            return new(index, "");
        bool isHttp = gateway.Listeners is { Count: > 0 } listeners && listeners.All(static one => Protocols.IsHttpLike(one.Protocol));
        return new(index, isHttp ? "http" : Protocols.Tcp);
    }

    /// <summary>Returns the names of all potential upstreams and downstreams, excluding the <c>consul</c> service.</summary>
    private SortedSet<string> NamesInMesh(bool withIngress)
    {
        var names = new SortedSet<string>(_lists.GetDirectory(Tables).GetTypicalNames(withIngress), StringComparer.Ordinal);
        names.Remove(GatewayServices.Consul);
        return names;
    }
}

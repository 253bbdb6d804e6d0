using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>Binds one gateway's routes from a snapshot. An entry that the token cannot read counts as missing. Single use.</summary>
internal sealed class SnapshotBindingSource(ProxyContext proxy) : IBindingSource
{
    private readonly Dictionary<string, CompiledDiscoveryChain> _chains = [];
    private bool _isLoading;

    /// <summary>The chains of the bound routes' services, from <see cref="BackendChains.WithoutRouter"/>.</summary>
    public IReadOnlyDictionary<string, CompiledDiscoveryChain> Chains => _chains;

    private string Name => proxy.Service.Service;

    /// <returns>Null while an input is loading, because a reconnecting Envoy would lose the listeners that depend on it.</returns>
    public GatewayBindings? Bind()
    {
        // Entries are found regardless of case, but ACLs are not: write permission on "GW" must not reveal the private keys of "gw".
        ApiGatewayConfigEntry[] gateways =
            [.. ReadEntries(ConfigEntryKinds.ApiGateway, Name).OfType<ApiGatewayConfigEntry>().Where(gateway => gateway.Name == Name)];
        IConfigEntry[] routes = [.. ReadEntries(ConfigEntryKinds.HttpRoute), .. ReadEntries(ConfigEntryKinds.TcpRoute)];
        if (_isLoading) return null;

        // A list omits the entries that the token cannot read, whereas a read of one entry is denied.
        var probe = new ConfigEntriesQuery(ConfigEntryKinds.HttpRoute, Name);
        if (routes.Length == 0 && proxy.Snapshot.Get(probe) is null && proxy.Snapshot.IsRejected(probe))
            proxy.Warn("the API gateway has no listeners, because its token needs mesh:read to read routes and certificates");

        GatewayBindings bindings = GatewayBinder.Bind(
            gateways, routes.OfType<IGatewayRoute>().Where(route => route.Parents?.Any(parent => parent.Name == Name) == true), this);
        if (_isLoading) return null;
        foreach (BoundGateway gateway in bindings.Gateways) Report(gateway.Entry, gateway.Conditions);
        foreach (BoundRoute route in bindings.Routes) Report(route.Entry, route.Conditions);
        return bindings;
    }

    public IConfigEntry? FindCertificate(ResourceReference reference) =>
        reference.Name.Length > 0 && ReadEntries(reference.Kind, reference.Name) is [var certificate] ? certificate : null;

    public string? FindProtocol(string service)
    {
        var query = new ChainQuery(service, proxy.Datacenter);
        CompiledDiscoveryChain? chain = PeerService.LoadChain(proxy.Snapshot, query);
        _isLoading |= chain is null && !proxy.Snapshot.IsRejected(query);
        if (chain is null) return null;
        _chains[service] = BackendChains.WithoutRouter(chain);
        return chain.Protocol;
    }

    private IReadOnlyList<IConfigEntry> ReadEntries(string kind, string name = "") => Read(new ConfigEntriesQuery(kind, name)) ?? [];

    private T? Read<T>(MeshQuery<T> query)
        where T : class
    {
        T? value = proxy.Snapshot.Get(query);
        _isLoading |= value is null && !proxy.Snapshot.IsRejected(query);
        return value;
    }

    /// <summary>Logs the problems of this gateway. The stored statuses lack those that only the gateway's token causes.</summary>
    private void Report(IConfigEntry entry, IEnumerable<StatusCondition> conditions)
    {
        foreach (StatusCondition condition in conditions.Where(GatewayConditions.IsProblem))
        {
            if (condition.Resource is { Name.Length: > 0 } resource && resource.Name != Name) continue;
            string listener = condition.Resource is { SectionName: { Length: > 0 } section } ? $" on listener {section}" : "";
            proxy.Warn($"{entry.EntryKind} {entry.Name}{listener}: {condition.Message}");
        }
    }
}

using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>A local service with the peers that the <c>exported-services</c> entry names for it, ordered by name.</summary>
public sealed record ResolvedExport(string Service, IReadOnlyList<string> Peers);

/// <summary>
/// Resolves the <c>exported-services</c> entry. The wildcard stands for the local services that have an instance without a kind. The
/// service <c>consul</c> is never exported. Service names are case-insensitive, as in the catalog; a consumer must match a peering exactly.
/// </summary>
public sealed partial class ClusterState
{
    /// <summary>Returns the names exported to a peer, in order, even those without instances; none unless the peering is active.</summary>
    public QueryResult<IReadOnlyList<string>> ExportedServices(string peer, WatchSet? watches)
    {
        ulong index = MaxIndex(IndexNames.Peerings, IndexNames.ConfigEntries);
        if (Peering(peer, watches).Value is not { IsActive: true } peering) return new(index, []);
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (ExportedService export in GetExports(watches))
        {
            if (GetPeers(export).Contains(peering.Name)) names.UnionWith(Expand(export.Name, watches));
        }

        return new(Math.Max(index, IndexOf(IndexNames.Services)), [.. names.Order(StringComparer.Ordinal)]);
    }

    /// <summary>
    /// Returns those of <see cref="ExportedServices"/> that the peer can reach through the mesh: the services that have a proxy, a
    /// Connect-native instance, a discovery chain or a terminating gateway.
    /// </summary>
    public QueryResult<IReadOnlyList<string>> ExportedMeshServices(string peer, WatchSet? watches)
    {
        (ulong index, IReadOnlyList<string> names) = ExportedServices(peer, watches);
        if (names.Count == 0) return new(index, names);
        // A few wide watches cost less than several for each of thousands of services.
        watches?.AddTable(WatchTable.ConnectServices);
        watches?.AddPrefix(WatchTable.Generic, GatewayServices.ByService.GetTopic([]));
        _ = ConfigEntries(ConfigEntryGraph.ChainKinds, watches);
        return new(index, [.. names.Where(IsInMesh)]);
    }

    /// <summary>Returns whether <see cref="ExportedMeshServices"/> includes a service once it is exported.</summary>
    public bool IsInMesh(string service) => HasMeshInstances(service) || HasRoutingEntries(service)
        || Rows(GatewayServices.ByService, RowKey.GetScope(service), watches: null)
            .Any(static link => link.GatewayKind == ServiceKinds.TerminatingGateway);

    /// <summary>Returns the names that the entry lists for a peer, which may include the wildcard.</summary>
    public IEnumerable<string> ListedExports(string peer) =>
        GetExports(watches: null).Where(export => GetPeers(export).Contains(peer)).Select(static export => export.Name);

    /// <summary>Returns whether the wildcard exports a service.</summary>
    public bool MatchesExportWildcard(string service)
    {
        ArgumentNullException.ThrowIfNull(service);
        return IsExportable(service) && IsTypical(service);
    }

    /// <summary>Returns the active peerings that a service is exported to by name or by the wildcard, ordered by name.</summary>
    public QueryResult<IReadOnlyList<string>> ConsumersOf(string service, WatchSet? watches)
    {
        IEnumerable<string> peers = GetExports(watches)
            .Where(export => export.Name == ConfigEntryKinds.Wildcard || export.Name.Equals(service, StringComparison.OrdinalIgnoreCase))
            .SelectMany(GetPeers).Distinct()
            .Where(peer => IsExportable(service) && Peering(peer, watches).Value is { IsActive: true } peering && peering.Name == peer);
        return new(MaxIndex(IndexNames.Peerings, IndexNames.ConfigEntries), [.. peers.Order(StringComparer.Ordinal)]);
    }

    /// <summary>Returns every exported service, ordered by name. Its peers need not exist.</summary>
    public QueryResult<IReadOnlyList<ResolvedExport>> ResolvedExports(WatchSet? watches)
    {
        IEnumerable<ResolvedExport> exports = GetExports(watches)
            .SelectMany(export => Expand(export.Name, watches).Select(name => (Name: name, Peers: GetPeers(export))))
            .GroupBy(static export => export.Name, static export => export.Peers, StringComparer.OrdinalIgnoreCase)
            .Select(static service =>
                new ResolvedExport(service.Key, [.. service.SelectMany(static peers => peers).Distinct().Order(StringComparer.Ordinal)]));
        return new(
            MaxIndex(IndexNames.ConfigEntries, IndexNames.Services),
            [.. exports.OrderBy(static export => export.Service, StringComparer.Ordinal)]);
    }

    /// <summary>Returns why writing or deleting a config entry would break an exported service for its consumers, or null.</summary>
    /// <param name="proposed">The new entry, or null to delete it.</param>
    public string? CheckExportedChains(string kind, string name, IConfigEntry? proposed) =>
        ExportedChainRules.Check(new ConfigEntrySource(this, watches: null), kind, name, proposed);

    private static bool IsExportable(string service) =>
        !string.Equals(service.ToLowerInvariant(), GatewayServices.Consul, StringComparison.Ordinal);

    private static IEnumerable<string> GetPeers(ExportedService export) =>
        (export.Consumers ?? []).Select(static consumer => consumer.Peer).Where(static peer => peer.Length > 0);

    private IReadOnlyList<ExportedService> GetExports(WatchSet? watches) =>
        (ConfigEntry(ConfigEntryKinds.ExportedServices, ExportedServicesRules.Default, watches).Value as ExportedServicesConfigEntry)
        ?.Services ?? [];

    private IEnumerable<string> Expand(string name, WatchSet? watches) =>
        (name == ConfigEntryKinds.Wildcard ? Services(watches).Value.Select(static each => each.Service).Where(IsTypical) : [name])
        .Where(IsExportable);

    private bool HasMeshInstances(string service) => Tables.ServicesByConnect.WithPrefix(RowKey.GetScope(service)).MoveNext();

    private bool HasRoutingEntries(string service) =>
        ConfigEntryGraph.ChainKinds.Any(kind => ConfigEntry(kind, service, watches: null).Value is not null);

    private bool IsTypical(string service)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        foreach (ByteMapEntry<NodeService> instance in Tables.ServicesByName.WithPrefix(scope.Span))
        {
            if (instance.Value.Kind.Length == 0) return true;
        }

        return false;
    }
}

using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Decides whether Consul's state machine has accepted a change to a config entry. Consul logs a write before it validates it, so its log
/// also has the rejected writes. An instance follows one log, and is not thread safe.
/// </summary>
/// <remarks>
/// Consul applies these rules to the whole result, where <see cref="ExportedChainRules"/> rejects only what a change introduces.
/// </remarks>
internal sealed class ConsulEntryRules
{
    /// <summary>
    /// The destinations of the intentions whose chains were invalid before the first change. Consul checks the chains of all intentions,
    /// so no accepted change adds another, and the valid ones need a check only if the change reaches them.
    /// </summary>
    private string[]? _invalidDestinations;

    /// <summary>Whether the discovery chains of exported services are restricted.</summary>
    public bool ChecksExports { get; init; }

    /// <summary>
    /// Whether an exported TCP service may gain failover targets. The same version began to reject a redirect to a cluster peer, and a
    /// failover target in another datacenter.
    /// </summary>
    public bool ExportsFailover { get; init; }

    /// <summary>Whether a JWT provider cannot be deleted while an intention names it.</summary>
    public bool RetainsProviders { get; init; }

    /// <param name="entries">The entries before the change.</param>
    /// <param name="proposed">The new entry, or null to delete it.</param>
    /// <returns>The reason Consul has rejected the change, or null.</returns>
    public string? Check(IValidatedEntries entries, string kind, string name, IConfigEntry? proposed)
    {
        var change = new Change(entries, kind, name, proposed);
        _invalidDestinations ??= FindInvalidDestinations(entries);
        if ((CheckPermissive(change) ?? CheckProviders(change)) is { } error) return error;
        if (ChecksExports && kind == ConfigEntryKinds.Mesh) return null;
        if (ChecksExports && kind == ConfigEntryKinds.ExportedServices) return CheckExports(change);
        return ConfigEntryGraph.CheckChains(entries, kind, name, proposed, out IReadOnlyCollection<string> chains)
            ?? FindFirstError(chains.Union(FindOtherChains(change, _invalidDestinations)), service => CheckChain(change, service));
    }

    private static string? CheckPermissive(Change change) => change.Proposed is null ? null : ProxySettingsRules.CheckPermissive(
        change.Proposed, change.Before.Find(change.Kind, change.Name),
        change.Before.Find<MeshConfigEntry>(ConfigEntryKinds.Mesh, ConfigEntryKinds.Mesh));

    /// <summary>Consul compares the names of providers case-sensitively.</summary>
    private string? CheckProviders(Change change)
    {
        if (change.Proposed is ServiceIntentionsConfigEntry written)
        {
            return FindFirstError(JwtReferences.GetProviders(written), provider =>
                Exists(change.Before, ConfigEntryKinds.JwtProvider, provider) ? null : $"JWT provider {GoText.Quote(provider)} is missing");
        }

        if (!RetainsProviders || change is not { Kind: ConfigEntryKinds.JwtProvider, Proposed: null }) return null;
        bool isUsed = change.Before.GetJwtIntentions().Cast<ServiceIntentionsConfigEntry>().SelectMany(JwtReferences.GetProviders)
            .Contains(change.Before.Find(change.Kind, change.Name)?.Name);
        return isUsed ? $"JWT provider {GoText.Quote(change.Name)} is in use" : null;
    }

    private string? CheckExports(Change change) => FindFirstError(
        ConfigEntryGraph.ChainKinds.SelectMany(change.Before.GetByKind).Select(static entry => entry.Name).Distinct(),
        service => IsExported(change, service) ? FindRemoteTarget(change.After, service) : null);

    private string[] FindInvalidDestinations(IValidatedEntries entries)
    {
        var nothing = new Change(entries, Kind: "", Name: "", Proposed: null);
        IEnumerable<string> destinations = entries.GetByKind(ConfigEntryKinds.ServiceIntentions).Select(static entry => entry.Name);
        return [.. destinations.Where(destination => CheckChain(nothing, destination) is not null)];
    }

    /// <summary>Returns the chains that Consul checks in addition to those of <see cref="ConfigEntryGraph"/>.</summary>
    private static IEnumerable<string> FindOtherChains(Change change, string[] invalidDestinations)
    {
        if (change.Kind is ConfigEntryKinds.ProxyDefaults or ConfigEntryKinds.ServiceIntentions or ConfigEntryKinds.IngressGateway)
            return [];
        var linked = new PeerRedirects(change.Before);
        IEnumerable<string> destinations = ChainDependents.Find(linked, change.Name).Concat(invalidDestinations)
            .Select(service => change.Before.Find(ConfigEntryKinds.ServiceIntentions, service)?.Name).OfType<string>();
        return linked.ByService[change.Name].Select(static resolver => resolver.Name).Concat(destinations);
    }

    private string? CheckChain(Change change, string service)
    {
        DiscoveryChainCompiler compiler = CreateCompiler(change.After, service);
        if (!compiler.TryAssemble()) return compiler.Error;
        if (!IsExported(change, service)) return null;
        if (FindRemoteTarget(change.After, service) is { } error) return error;
        if (Protocols.IsHttpLike(compiler.Protocol)) return null;
        bool hasNoNewTarget = ListIdentities(change.Before, service) is { } known
            && ListIdentities(change.After, service)?.IsSubsetOf(known) == true;
        return hasNoNewTarget ? null : $"exported service {GoText.Quote(service)} would have a new target";
    }

    /// <summary>The wildcard exports the services that have a chain entry, but not one whose entry is being deleted.</summary>
    private bool IsExported(Change change, string service)
    {
        var exports = change.After.Find<ExportedServicesConfigEntry>(ConfigEntryKinds.ExportedServices, ExportedServicesRules.Default);
        if (!ChecksExports || exports?.Services is not { } services) return false;
        bool matchesWildcard = service == change.Name
            ? change.Proposed is not null
            : ConfigEntryGraph.ChainKinds.Any(kind => Exists(change.Before, kind, service));
        return services.Any(export => (export.Name == ConfigEntryKinds.Wildcard ? matchesWildcard : export.Name == service)
            && (export.Consumers ?? []).Any(static consumer => consumer.Peer.Length > 0));
    }

    private string? FindRemoteTarget(IConfigEntrySource entries, string service) =>
        DiscoveryChainEntries.Collect(entries, service, isConsulLog: true).Resolvers.Any(HasRemoteTarget)
            ? $"exported service {GoText.Quote(service)} has a target outside the datacenter" : null;

    private bool HasRemoteTarget(ServiceResolverConfigEntry resolver) => resolver switch
    {
        { Redirect.Datacenter.Length: > 0 } => true,
        { Redirect.Peer.Length: > 0 } when ExportsFailover => true,
        _ => resolver.Failover?.Any(each => each.Value.Datacenters is { Count: > 0 }
            || (ExportsFailover && (each.Value.Targets ?? []).Any(static target => target.Datacenter.Length > 0))) == true,
    };

    /// <summary>Returns the identities that a caller of the service must accept, or null if its chain is invalid.</summary>
    private HashSet<(string Service, string Datacenter, string Peer)>? ListIdentities(IConfigEntrySource entries, string service)
    {
        if (CreateCompiler(entries, service).Compile() is not { } chain) return null;
        HashSet<string> exempt = ExportsFailover ? [.. chain.Nodes.SelectMany(static node => node.Value.Resolver?.Failover?.Targets ?? [])]
            : [];
        return
        [
            .. chain.Targets.Select(static target => target.Value).Where(target => !exempt.Contains(target.Id))
                .Select(target => (target.Service, target.Datacenter, ExportsFailover ? target.Peer : "")),
        ];
    }

    private static DiscoveryChainCompiler CreateCompiler(IConfigEntrySource entries, string service) => new(
        new DiscoveryChainQuery(service, Datacenter: "dc1", UsedIn: "dc1", TrustDomain: ""),
        DiscoveryChainEntries.Collect(entries, service, isConsulLog: true));

    private static bool Exists(IConfigEntrySource entries, string kind, string name) => entries.Find(kind, name)?.Name == name;

    private static string? FindFirstError(IEnumerable<string> names, Func<string, string?> check) =>
        names.Select(check).FirstOrDefault(static error => error is not null);

    private sealed record Change(IValidatedEntries Before, string Kind, string Name, IConfigEntry? Proposed)
    {
        public ProposedEntries After { get; } = new(Before, Kind, Name, Proposed);
    }

    /// <summary>A view in which a redirect to a cluster peer's service also references the local service of that name.</summary>
    private sealed class PeerRedirects(IIndexedEntries entries) : IIndexedEntries
    {
        public ILookup<string, ServiceResolverConfigEntry> ByService { get; } = entries.GetByKind(ConfigEntryKinds.ServiceResolver)
            .Cast<ServiceResolverConfigEntry>().Where(static resolver => resolver.Redirect is { Peer.Length: > 0 })
            .ToLookup(static resolver => resolver.Redirect!.Service);

        public IConfigEntry? Find(string kind, string name) => entries.Find(kind, name);

        public IReadOnlyList<IConfigEntry> GetByKind(string kind) => entries.GetByKind(kind);

        public IReadOnlyList<IConfigEntry> GetReferrers(string service) => [.. entries.GetReferrers(service), .. ByService[service]];
    }
}

using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Keeps the discovery chains of exported services within what a mesh gateway can serve to a cluster peer. The leader checks this before it
/// proposes a write. The state machine must not, because servers of state level 1 apply the same entries without these rules.
/// </summary>
internal static class ExportedChainRules
{
    /// <summary>Rejects only what the change introduces, so that entries stored by earlier releases block no other write.</summary>
    /// <param name="entries">The entries before the change.</param>
    /// <param name="proposed">The new entry, or null to delete it.</param>
    /// <returns>The reason the change is rejected, or null.</returns>
    public static string? Check(IIndexedEntries entries, string kind, string name, IConfigEntry? proposed)
    {
        var changed = new ProposedEntries(entries, kind, name, proposed);
        if (kind == ConfigEntryKinds.ExportedServices) return CheckNewExports(entries, changed);
        if (!ConfigEntryGraph.ChainKinds.Contains(kind)) return null;
        return FindFirstError(SelectExported(entries, ChainDependents.Find(entries, name)), service =>
        {
            string? error = FindRemoteTarget(changed, service);
            return error == FindRemoteTarget(entries, service) ? FindNewTarget(entries, changed, service) : error;
        });
    }

    private static string? CheckNewExports(IConfigEntrySource before, IConfigEntrySource after)
    {
        List<string> routed = [.. ConfigEntryGraph.ChainKinds.SelectMany(before.GetByKind).Select(static entry => entry.Name)];
        IEnumerable<string> added = SelectExported(after, routed).Except(SelectExported(before, routed));
        return FindFirstError(added, service => FindRemoteTarget(after, service));
    }

    private static string? FindFirstError(IEnumerable<string> services, Func<string, string?> check) => services
        .Select(service => check(service) is { } error ? $"peer exported service {GoText.Quote(service)} {error}" : null)
        .FirstOrDefault(static error => error is not null);

    private static IEnumerable<string> SelectExported(IConfigEntrySource entries, List<string> services)
    {
        var exports = entries.Find<ExportedServicesConfigEntry>(ConfigEntryKinds.ExportedServices, ExportedServicesRules.Default);
        var unexported = new HashSet<string>(services, StringComparer.OrdinalIgnoreCase);
        foreach (ExportedService export in exports?.Services ?? [])
        {
            if (export.Name == ConfigEntryKinds.Wildcard) return services;
            unexported.Remove(export.Name);
        }

        return services.Where(service => !unexported.Contains(service));
    }

    private static string? FindRemoteTarget(IConfigEntrySource entries, string service)
    {
        var source = new ResolverCollector(entries);
        DiscoveryChainEntries.Collect(source, service);
        return source.Resolvers.Select(static resolver => resolver switch
        {
            { Redirect.Datacenter.Length: > 0 } => "contains cross-datacenter resolver redirect",
            { Redirect.Peer.Length: > 0 } => "contains cross-peer resolver redirect",
            _ => resolver.Failover?.Any(static each => LeavesDatacenter(each.Value)) == true ? "contains cross-datacenter failover" : null,
        }).FirstOrDefault(static error => error is not null);
    }

    private static bool LeavesDatacenter(ServiceResolverFailover failover) =>
        failover.Datacenters is { Count: > 0 } || (failover.Targets ?? []).Any(static target => target.Datacenter.Length > 0);

    /// <summary>A gateway passes TCP through, so callers verify the target's own identity, and accept only those they know.</summary>
    private static string? FindNewTarget(IConfigEntrySource before, IConfigEntrySource after, string service)
    {
        if (Compile(after, service) is not { } chain || Protocols.IsHttpLike(chain.Protocol)) return null;
        HashSet<string> known = [service, .. Compile(before, service)?.Targets.Select(static target => target.Value.Service) ?? []];
        return chain.Targets.Where(target => target.Value.Peer.Length == 0 && !known.Contains(target.Value.Service))
            .Select(target => $"uses protocol={GoText.Quote(chain.Protocol)} and cannot introduce new discovery chain targets like "
                + GoText.Quote(target.Key))
            .FirstOrDefault();
    }

    private static CompiledDiscoveryChain? Compile(IConfigEntrySource entries, string service) => new DiscoveryChainCompiler(
        new DiscoveryChainQuery(service, Datacenter: "dc1", UsedIn: "dc1", TrustDomain: "") { HasPartitions = true },
        DiscoveryChainEntries.Collect(entries, service)).Compile();

    /// <summary>Records the resolvers that are found through it.</summary>
    private sealed class ResolverCollector(IConfigEntrySource entries) : IConfigEntrySource
    {
        public List<ServiceResolverConfigEntry> Resolvers { get; } = [];

        public IConfigEntry? Find(string kind, string name)
        {
            IConfigEntry? found = entries.Find(kind, name);
            if (found is ServiceResolverConfigEntry resolver) Resolvers.Add(resolver);
            return found;
        }

        public IReadOnlyList<IConfigEntry> GetByKind(string kind) => entries.GetByKind(kind);
    }
}

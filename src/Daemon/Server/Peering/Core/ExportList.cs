using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>The services that one version of the state exports to a peer. Its keys are lowercased names. Immutable.</summary>
internal sealed class ExportList
{
    /// <summary>The keys that the entry names, and its wildcard.</summary>
    private readonly HashSet<string> _named = [];

    /// <summary>The keys whose discovery chains may depend on the config entries of other services.</summary>
    private readonly HashSet<string> _routed = [];
    private readonly bool _hasMesh;

    public ExportList(ClusterState state, string peer, bool hasMesh)
    {
        (Names, _hasMesh) = (state.ExportedServices(peer, watches: null).Value, hasMesh);
        foreach (string name in Names) Listed[name.ToLowerInvariant()] = name;
        _named.UnionWith(state.ListedExports(peer).Select(static name => name.ToLowerInvariant()));
        if (hasMesh) InMesh.UnionWith(Listed.Keys.Where(state.IsInMesh));
        _routed.UnionWith(InMesh.Where(state.HasRoutingEntries));
    }

    private ExportList() => Names = [];

    public static ExportList Empty { get; } = new();

    public IReadOnlyList<string> Names { get; }

    /// <summary>The names as they are listed, by their keys.</summary>
    public Dictionary<string, string> Listed { get; } = [];

    /// <summary>The keys that are reachable through the mesh.</summary>
    public HashSet<string> InMesh { get; } = [];

    /// <summary>Returns whether a later state exports other services. Only reads the services that have changed.</summary>
    public bool IsOutdated(ClusterState state, CatalogDelta delta)
    {
        if (delta.ConfigEntries.Any(static entry => entry.EntryKind == ConfigEntryKinds.ExportedServices)) return true;
        if (_named.Contains(ConfigEntryKinds.Wildcard)
            && delta.Services.Any(key => !_named.Contains(key) && state.MatchesExportWildcard(key) != Listed.ContainsKey(key)))
        {
            return true;
        }

        return _hasMesh && delta.MeshServices.Concat(delta.ConfigEntries.Select(static entry => entry.Name))
            .Select(static name => name.ToLowerInvariant()).Where(Listed.ContainsKey)
            .Any(key => state.IsInMesh(key) != InMesh.Contains(key) || state.HasRoutingEntries(key) != _routed.Contains(key));
    }

    /// <summary>Returns the keys in the mesh whose discovery chains may have changed with these entries.</summary>
    public IEnumerable<string> FindAffectedChains(IReadOnlyList<IConfigEntry> changed)
    {
        if (changed.Any(static entry => entry.EntryKind == ConfigEntryKinds.ProxyDefaults)) return InMesh;
        string[] keys =
        [
            .. from entry in changed
               where entry.EntryKind is ConfigEntryKinds.ServiceDefaults or ConfigEntryKinds.ServiceRouter
                   or ConfigEntryKinds.ServiceSplitter or ConfigEntryKinds.ServiceResolver
               select entry.Name.ToLowerInvariant(),
        ];
        return keys.Length == 0 ? [] : _routed.Union(keys.Where(InMesh.Contains));
    }
}

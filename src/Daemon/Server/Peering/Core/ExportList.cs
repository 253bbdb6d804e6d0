using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>The services that are exported to a peer. Its keys are lowercased names. Only <see cref="InMesh"/> changes.</summary>
internal sealed class ExportList
{
    /// <summary>The keys that the entry names, and its wildcard.</summary>
    private readonly HashSet<string> _named = [];
    private readonly bool _hasMesh;

    public ExportList(ClusterState state, string peer, bool hasMesh)
    {
        (Names, _hasMesh) = (state.ExportedServices(peer, watches: null).Value, hasMesh);
        foreach (string name in Names) Listed[name.ToLowerInvariant()] = name;
        _named.UnionWith(state.ListedExports(peer).Select(static name => name.ToLowerInvariant()));
        if (hasMesh) InMesh.UnionWith(Listed.Keys.Where(state.IsInMesh));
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
        return _named.Contains(ConfigEntryKinds.Wildcard)
            && delta.Services.Any(key => !_named.Contains(key) && state.MatchesExportWildcard(key) != Listed.ContainsKey(key));
    }

    /// <summary>Updates <see cref="InMesh"/> to a later state that exports the same services.</summary>
    /// <returns>The keys that have entered or left the mesh.</returns>
    public List<string> UpdateMesh(ClusterState state, CatalogDelta delta)
    {
        List<string> changed = [];
        if (!_hasMesh) return changed;
        IEnumerable<string> names = delta.MeshServices.Concat(delta.ConfigEntries.Select(static entry => entry.Name));
        foreach (string key in names.Select(static name => name.ToLowerInvariant()).Where(Listed.ContainsKey))
        {
            if (state.IsInMesh(key) ? InMesh.Add(key) : InMesh.Remove(key)) changed.Add(key);
        }

        return changed;
    }

    /// <summary>Returns the keys in the mesh whose discovery chains may have changed with these entries.</summary>
    public IEnumerable<string> FindAffectedChains(ClusterState state, IReadOnlyList<IConfigEntry> changed)
    {
        HashSet<string> keys = [];
        foreach (IConfigEntry entry in changed)
        {
            if (state.FindDependentChains(entry) is not { } dependents) return InMesh;
            keys.UnionWith(dependents.Select(static name => name.ToLowerInvariant()).Where(InMesh.Contains));
        }

        return keys;
    }
}

using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of the catalogs that cluster peers export to this cluster.</summary>
public sealed partial class ClusterState
{
    /// <summary>Creates the view of a peer's catalog in a local state.</summary>
    private ClusterState(ClusterState local, ImportedCatalog catalog)
    {
        Tables = catalog.Tables;
        PeerName = catalog.Peer;
        Version = local.Version;
        Logs = local.Logs;
        LastIndex = local.LastIndex;
        _lists = catalog.Lists;
        _chains = new ChainCache();
    }

    /// <summary>The peer whose catalog this state holds; empty for the local state.</summary>
    public string PeerName { get; } = "";

    /// <summary>The index of the last change to any imported row.</summary>
    public ulong ImportsIndex
    {
        get
        {
            ulong index = 0;
            foreach (ByteMapEntry<ImportedCatalog> catalog in ImportedCatalogs.All())
                index = Math.Max(index, new ClusterState(this, catalog.Value).DumpIndex);
            return index;
        }
    }

    private ByteMap<ImportedCatalog> ImportedCatalogs => Tables.Generic.Get(ImportedCatalog.Table);

    /// <summary>
    /// Returns a state that holds only the nodes, services and checks imported from a peer; it is empty for an unknown peer. All catalog
    /// and health queries work on it, and their watches fire only for that peer. Everything else must be read from the local state.
    /// </summary>
    /// <param name="peer">Case-insensitive; empty for this state itself.</param>
    public ClusterState ImportedFrom(string peer)
    {
        if (peer.Length == 0) return this;
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(peer);
        ImportedCatalog catalog = ImportedCatalogs.Get(key.Span) ?? ImportedCatalog.CreateEmpty(peer);
        return catalog.View is { } view && view.Version == Version && view.Logs == Logs
            ? view : catalog.View = new ClusterState(this, catalog);
    }

    /// <summary>Returns the peers that have imported nodes, ordered by name. The watch fires for every change to an imported row.</summary>
    public IReadOnlyList<string> ImportingPeers(WatchSet? watches)
    {
        watches?.AddTable(WatchTable.Imports);
        return [.. ToList(ImportedCatalogs.All()).Where(static catalog => catalog.Tables.Nodes.Count > 0).Select(static each => each.Peer)];
    }

    /// <summary>Watches a key or a key prefix in a table of a peer's catalog, or of the local state for an empty peer.</summary>
    private static void Watch(WatchSet? watches, string peer, WatchTable table, scoped ReadOnlySpan<byte> key, bool isPrefix = false)
    {
        if (watches is null) return;
        if (peer.Length == 0)
        {
            watches.Add(table, key, isPrefix);
            return;
        }

        var topic = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        ImportedCatalog.AddTopic(ref topic, peer, table, key);
        watches.Add(WatchTable.Imports, topic.Span, isPrefix);
    }

    /// <summary>Releases the cached results that would retain outdated imported rows.</summary>
    private void AdvanceImports(ClusterState previous)
    {
        if (ReferenceEquals(ImportedCatalogs, previous.ImportedCatalogs)) return;
        foreach (ByteMapEntry<ImportedCatalog> catalog in ImportedCatalogs.All())
        {
            if (previous.ImportedCatalogs.Get(catalog.Key) is { } before) before.Lists.Advance(before.Tables, catalog.Value.Tables);
        }
    }

    /// <summary>Collects the changes to this state's catalog after an index.</summary>
    /// <returns>Null if the change log no longer has all of them.</returns>
    private List<CatalogChange>? ReadCatalogChanges(ulong after)
    {
        if (PeerName.Length == 0)
        {
            var local = new List<CatalogChange>();
            return Logs.Catalog.TryRead(after, LastIndex, static _ => true, limit: long.MaxValue, local, out _) ? local : null;
        }

        var imported = new List<ImportChange>();
        return Logs.Imports.TryRead(after, LastIndex, IsOwn, limit: long.MaxValue, imported, out _)
            ? imported.ConvertAll(static each => each.Change) : null;

        bool IsOwn(ImportChange change) => PeerName.Equals(change.Peer, StringComparison.OrdinalIgnoreCase);
    }
}

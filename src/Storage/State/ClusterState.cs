using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// A point-in-time view of the replicated state. Immutable, so readers share it without locks. Every query takes a <see cref="WatchSet"/>
/// to fill for a blocking query, or null. Where a query's remarks say so, it returns the same list instance as long as the list is
/// unchanged.
/// </summary>
public sealed partial class ClusterState
{
    private readonly CatalogLists _lists;
    private readonly ChainCache _chains;

    /// <param name="lastIndex">The index of the last applied command; ignored without a previous state.</param>
    /// <param name="logs">The change logs of a new lineage; ignored with a previous state.</param>
    internal ClusterState(StateTables tables, ulong version, ClusterState? previous, ulong lastIndex = 0, ChangeLogs? logs = null)
    {
        Tables = tables;
        Version = version;
        Logs = previous?.Logs ?? logs ?? new ChangeLogs(0, 0);
        KvTableIndex = Math.Max(IndexOf(IndexNames.Kvs), IndexOf(IndexNames.Tombstones));
        LastIndex = previous is not null ? lastIndex
            : Math.Max(Math.Max(KvTableIndex, LastRestoreIndex(watches: null)), Math.Max(DumpIndex, ImportsIndex));
        _lists = previous?._lists ?? new CatalogLists();
        if (previous is not null) _lists.Advance(previous.Tables, tables);
        if (previous is not null) AdvanceImports(previous);
        _chains = previous is not null && HasEntriesOf(previous.Tables, tables) ? previous._chains : new ChainCache();
    }

    /// <summary>Increases with each published state; not a Raft index.</summary>
    public ulong Version { get; }

    /// <summary>An identity shared by all states derived from one another; a snapshot restore starts a new lineage.</summary>
    public object Lineage => Logs;

    /// <summary>max(kvs, tombstones): the index reported for a missing key.</summary>
    public ulong KvTableIndex { get; }

    /// <summary>
    /// Whether this is only the remainder of a state that made way for a snapshot. It has no keys, sessions or catalogs, so a read must
    /// fail instead of returning what it finds here.
    /// </summary>
    public bool IsReleased { get; internal init; }

    internal StateTables Tables { get; }

    /// <summary>Returns the number of nodes, services, instances and keys.</summary>
    public StateCounts Counts() =>
        new(Tables.Nodes.Count, _lists.GetDirectory(Tables).Services.Count, Tables.Services.Count, Tables.Kv.Count);

    /// <summary>The number of instances of each kind in <see cref="ServiceKinds.InMesh"/>.</summary>
    public IReadOnlyDictionary<string, int> MeshInstances => _lists.GetCounts(Tables).Mesh;

    /// <summary>Returns the value of an index table row, or 0 if it is missing.</summary>
    public ulong IndexOf(string row) => Row("", row)?.Value ?? 0;

    /// <summary>Returns all rows of the index table, ordered by lowercased name.</summary>
    public IEnumerable<KeyValuePair<string, ulong>> IndexRows()
    {
        var rows = new List<KeyValuePair<string, ulong>>(Tables.Index.Count);
        foreach (ByteMapEntry<IndexRow> entry in Tables.Index.All()) rows.Add(new(entry.Value.Name, entry.Value.Value));
        return rows;
    }

    private static bool HasEntriesOf(StateTables left, StateTables right) =>
        ReferenceEquals(left.Generic.Get(ConfigEntryWriter.Table), right.Generic.Get(ConfigEntryWriter.Table));

    private IndexRow? Row(string prefix, string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(prefix);
        key.AddLower(name);
        return Tables.Index.Get(key.Span);
    }

    private void WatchRow(WatchSet? watches, string prefix, string name) => WatchRow(watches, PeerName, WatchTable.Index, prefix, name);

    private static void WatchRow(WatchSet? watches, string peer, WatchTable table, string prefix, string name)
    {
        if (watches is null) return;
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(prefix);
        key.AddLower(name);
        Watch(watches, peer, table, key.Span);
    }

    private ulong MaxIndex(string first, string second) => Math.Max(IndexOf(first), IndexOf(second));
}

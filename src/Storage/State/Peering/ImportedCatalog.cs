using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// One version of what a cluster peer exports to this cluster. It has tables of its own, so no query of the local tables can return an
/// imported row. A catalog outlives its peering with only its index rows, so that the indexes of a peer name never go backwards.
/// </summary>
/// <param name="lists">Shared by all versions of the catalog.</param>
internal sealed class ImportedCatalog(string peer, StateTables tables, CatalogLists lists)
{
    /// <summary>By peer name. Snapshots hold the rows of these catalogs as registrations and index records.</summary>
    public static readonly DerivedTable<ImportedCatalog> Table = new();

    private const string IndexPrefix = "peer.";

    /// <summary>Consul's name for the local cluster in index rows.</summary>
    private const string LocalPeer = "~";

    private ClusterState? _view;

    public string Peer => peer;

    public StateTables Tables => tables;

    public CatalogLists Lists => lists;

    /// <summary>
    /// False if a restore would assign this catalog's index rows to another catalog. No peering can have such a name, but a registration in
    /// a snapshot can.
    /// </summary>
    public bool HasIndexNames => ParseIndexName(FormatIndexName("")).Peer == peer;

    /// <summary>The view that <see cref="ClusterState.ImportedFrom"/> returned last.</summary>
    public ClusterState? View
    {
        get => Volatile.Read(ref _view);
        set => Volatile.Write(ref _view, value);
    }

    public static ImportedCatalog CreateEmpty(string peer) => new(peer, StateTables.Empty, new CatalogLists());

    /// <summary>Returns the key in <see cref="WatchTable.Imports"/> for a key, or key prefix, in a table of a peer's catalog.</summary>
    public static byte[] GetTopic(string peer, WatchTable table, ReadOnlySpan<byte> key)
    {
        var topic = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddTopic(ref topic, peer, table, key);
        return topic.ToArray();
    }

    /// <summary>Appends what <see cref="GetTopic"/> returns.</summary>
    public static void AddTopic(ref KeyBuilder topic, string peer, WatchTable table, scoped ReadOnlySpan<byte> key)
    {
        topic.AddScope(peer);
        topic.Add([(byte)table]);
        topic.Add(key);
    }

    /// <summary>Splits the name of a snapshot's index record. The peer is empty for a row of the local tables.</summary>
    public static (string Peer, string Row) ParseIndexName(string name)
    {
        int colon = name.StartsWith(IndexPrefix, StringComparison.Ordinal) ? name.IndexOf(':', StringComparison.Ordinal) : -1;
        return colon > IndexPrefix.Length && name[IndexPrefix.Length..colon] is not LocalPeer and var found
            ? (found, name[(colon + 1)..]) : ("", name);
    }

    /// <summary>Returns the name under which snapshots hold an index row of this catalog.</summary>
    public string FormatIndexName(string row) => $"{IndexPrefix}{peer}:{row}";
}

/// <summary>A change to one row of a peer's catalog.</summary>
internal readonly record struct ImportChange(string Peer, CatalogChange Change) : ILoggedChange
{
    public ulong Index => Change.Index;

    public int Size => Change.Size;
}

using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Updates to the catalogs of cluster peers. Each is changed by the usual catalog code, through an edit of its own.</summary>
internal sealed partial class StateEdit
{
    /// <summary>The peer's catalog that was opened last, until its changes are merged into this edit.</summary>
    private (ImportedCatalog Before, StateEdit Edit)? _import;

    /// <summary>The peer whose catalog this edit changes; empty for the local tables.</summary>
    public string PeerName { get; private init; } = "";

    /// <summary>The edit of the local tables, which is this one unless <see cref="PeerName"/> is set.</summary>
    public StateEdit Local { get => field ?? this; private init; }

    /// <summary>The imported rows that changed since the last <see cref="NextBatch"/>. Complete only after <see cref="Freeze"/>.</summary>
    public List<ImportChange> ImportChanges { get; } = [];

    /// <summary>
    /// Returns the edit of a peer's catalog, or this edit for an empty name. A peer's edit is valid until this edit is frozen, saved or
    /// reset, or opens another peer's catalog.
    /// </summary>
    public StateEdit OpenCatalog(string peer)
    {
        if (peer.Length == 0) return this;
        if (_import is not { Edit: var edit } || !edit.PeerName.Equals(peer, StringComparison.OrdinalIgnoreCase))
        {
            MergeImport();
            ImportedCatalog catalog = Get(ImportedCatalog.Table, RowKey.FromName(peer)) ?? ImportedCatalog.CreateEmpty(peer);
            edit = new StateEdit(catalog.Tables) { PeerName = catalog.Peer, Local = this, Rules = Rules };
            _import = (catalog, edit);
        }

        edit.CommandIndex = CommandIndex;
        return edit;
    }

    /// <summary>Returns the peers that have a catalog, ordered by name.</summary>
    public List<string> ListImportedCatalogs()
    {
        MergeImport();
        var peers = new List<string>();
        foreach (ByteMapEntry<ImportedCatalog> catalog in Rows(ImportedCatalog.Table).WithPrefix([])) peers.Add(catalog.Value.Peer);
        return peers;
    }

    private void MergeImport()
    {
        if (_import is not var (before, edit)) return;
        _import = null;
        StateTables after = edit.Freeze();
        if (after == before.Tables) return;
        Rows(ImportedCatalog.Table).Set(RowKey.FromName(before.Peer), new ImportedCatalog(before.Peer, after, before.Lists));
        foreach (Change change in edit.Changes.Changes)
        {
            byte[] topic = ImportedCatalog.GetTopic(before.Peer, change.Table, change.Key);
            if (change.IsPrefix) Changes.AddRange(WatchTable.Imports, topic);
            else Changes.Add(WatchTable.Imports, topic);
        }

        foreach (CatalogChange change in edit.CatalogChanges) ImportChanges.Add(new ImportChange(before.Peer, change));
    }
}

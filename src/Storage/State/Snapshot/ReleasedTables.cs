using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Selects what a released state retains: everything but the keys, sessions and catalogs. A server therefore still resolves tokens, and
/// knows its state level, CA roots and peerings.
/// </summary>
internal static class ReleasedTables
{
    public static StateTables Create(StateTables tables)
    {
        GenericTables generic = tables.Generic;
        Clear(CheckWriter.Unhealthy);
        Clear(ServiceWriter.Gateways);
        Clear(ImportedCatalog.Table);
        Clear(KvDeadlines.Queue);
        Clear(KvDeadlines.ByKey);
        Clear(KvDeadlines.Refreshes);
        Clear(KvHistoryTables.Rules);
        Clear(KvHistoryTables.ByIndex);
        Clear(KvHistoryTables.ByKey);
        return StateTables.Empty with { Index = CopyIndex(tables.Index), Generic = generic, Autopilot = tables.Autopilot };

        void Clear<TRow>(GenericTable<TRow> table) => generic = generic.With(table.Ordinal, ByteMap<TRow>.Empty);
    }

    /// <summary>The rows cache query results, which would keep the catalog alive.</summary>
    private static ByteMap<IndexRow> CopyIndex(ByteMap<IndexRow> index)
    {
        var copy = new ByteMapEdit<IndexRow>(ByteMap<IndexRow>.Empty);
        foreach (ByteMapEntry<IndexRow> entry in index.All())
            copy.Set(entry.Key, new IndexRow(entry.Value.TableKey, entry.Value.Name, entry.Value.Value, entry.Value.Batch));
        return copy.Freeze();
    }
}

using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Updates to rarely written tables. Each update notifies the watches on the row and on its table.</summary>
internal sealed partial class StateEdit
{
    private GenericTablesEdit Generic { get; } = new(tables.Generic);

    /// <summary>Returns a table. Only writes through <see cref="Set"/> and <see cref="Remove"/> notify watches.</summary>
    public ByteMapEdit<TRow> Rows<TRow>(GenericTable<TRow> table) => Generic.Get(table);

    public TRow? Get<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> key) => Generic.Get(table).Get(key);

    public void Set<TRow>(GenericTable<TRow> table, byte[] key, TRow row)
    {
        Generic.Get(table).Set(key, row);
        Changes.Add(WatchTable.Generic, table.GetTopic(key));
    }

    /// <returns>False when there was no such row.</returns>
    public bool Remove<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> key)
    {
        if (!Generic.Get(table).Remove(key)) return false;
        Changes.Add(WatchTable.Generic, table.GetTopic(key));
        return true;
    }

    /// <summary>Removes every row whose key starts with <paramref name="prefix"/>; the empty one clears the table.</summary>
    public void RemoveRange<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> prefix)
    {
        if (Generic.Get(table).RemovePrefix(prefix) > 0) Changes.AddRange(WatchTable.Generic, table.GetTopic(prefix));
    }
}

using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Changes of tables that few commands touch. Watches of the row and of its table are notified.</summary>
internal sealed partial class StateEdit
{
    private RareTablesEdit Rare { get; } = new(tables.Rare);

    /// <summary>For reading. Changes go through <see cref="Set"/> and <see cref="Remove"/>.</summary>
    public ByteMapEdit<TRow> Rows<TRow>(GenericTable<TRow> table) => Rare.Of(table);

    public TRow? Get<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> key) => Rare.Of(table).Get(key);

    public void Set<TRow>(GenericTable<TRow> table, byte[] key, TRow row)
    {
        Rare.Of(table).Set(key, row);
        Changes.Add(WatchTable.Rare, table.TopicOf(key));
    }

    /// <returns>False when there was no such row.</returns>
    public bool Remove<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> key)
    {
        if (!Rare.Of(table).Remove(key)) return false;
        Changes.Add(WatchTable.Rare, table.TopicOf(key));
        return true;
    }

    /// <summary>Removes every row whose key starts with <paramref name="prefix"/>; the empty one clears the table.</summary>
    public void RemoveRange<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> prefix)
    {
        if (Rare.Of(table).RemovePrefix(prefix) > 0) Changes.AddRange(WatchTable.Rare, table.TopicOf(prefix));
    }
}

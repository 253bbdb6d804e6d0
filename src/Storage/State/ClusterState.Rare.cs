using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of tables that few commands touch.</summary>
public sealed partial class ClusterState
{
    /// <summary>One row, null when it is missing. Watched be it there or not.</summary>
    private TRow? Row<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> key, WatchSet? watches)
        where TRow : class
    {
        watches?.AddKey(WatchTable.Rare, table.TopicOf(key));
        return Tables.Rare.Of(table).Get(key);
    }

    /// <summary>The rows whose key starts with <paramref name="prefix"/>, all for the empty one; in key order.</summary>
    private List<TRow> Rows<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> prefix, WatchSet? watches)
    {
        watches?.AddPrefix(WatchTable.Rare, table.TopicOf(prefix));
        return ToList(Tables.Rare.Of(table).WithPrefix(prefix));
    }
}

using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of rarely written tables.</summary>
public sealed partial class ClusterState
{
    /// <summary>Returns one row, or null if it is missing. The key is watched in either case.</summary>
    private TRow? Row<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> key, WatchSet? watches)
        where TRow : class
    {
        if (watches is not null) Watch(watches, PeerName, WatchTable.Generic, table.GetTopic(key));
        return Tables.Generic.Get(table).Get(key);
    }

    /// <summary>Returns the rows whose key starts with <paramref name="prefix"/>, in key order; an empty prefix matches all rows.</summary>
    private List<TRow> Rows<TRow>(GenericTable<TRow> table, ReadOnlySpan<byte> prefix, WatchSet? watches)
    {
        if (watches is not null) Watch(watches, PeerName, WatchTable.Generic, table.GetTopic(prefix), isPrefix: true);
        return ToList(Tables.Generic.Get(table).WithPrefix(prefix));
    }
}

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The kinds of result that a row can leave without raising a row of the index table.</summary>
internal enum RemovalScope : byte
{
    /// <summary>The instances and checks under a service name.</summary>
    Service,

    /// <summary>The instances of a service kind.</summary>
    Kind,

    /// <summary>The proxies and terminating gateways in front of a service.</summary>
    Mesh,

    /// <summary>The ingress gateways of a service.</summary>
    Ingress,

    /// <summary>All keys. The name is empty.</summary>
    Keys,
}

/// <summary>
/// The index at which a row last left a result, where the index table does not show that. The index table must stay equal to Consul's, so
/// these indexes are not in snapshots. A server that has loaded a snapshot reports the lower index again, for the current result.
/// </summary>
internal static class RemovalIndexes
{
    /// <summary>A full table is replaced by one row that applies to all names, which costs each watcher one needless response.</summary>
    internal const int RowsMax = 16_384;

    /// <summary>By scope and lowercased name. The row with the empty key applies to all.</summary>
    private static readonly DerivedTable<ulong> s_table = new();

    /// <summary>Records a removal by the current command. Notifies no watch.</summary>
    public static void Record(StateEdit edit, RemovalScope scope, string name)
    {
        ByteMapEdit<ulong> rows = edit.Rows(s_table);
        if (rows.Count >= RowsMax)
        {
            rows.RemovePrefix([]);
            rows.Set([], edit.CommandIndex);
        }

        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, scope, name);
        rows.Set(key.Span, edit.CommandIndex);
    }

    /// <summary>Returns the index of the last removal, or 0. Does not allocate.</summary>
    public static ulong Find(StateTables tables, RemovalScope scope, string name)
    {
        ByteMap<ulong> rows = tables.Generic.Get(s_table);
        if (rows.Count == 0) return 0;
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, scope, name);
        return rows.TryGet(key.Span, out ulong index) ? index : rows.Get([]);
    }

    public static RemovalScope GetScope(string gatewayKind) =>
        gatewayKind == ServiceKinds.IngressGateway ? RemovalScope.Ingress : RemovalScope.Mesh;

    private static void AddKey(ref KeyBuilder key, RemovalScope scope, string name)
    {
        key.Add([(byte)scope]);
        key.AddLower(name);
    }
}

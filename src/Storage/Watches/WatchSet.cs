using System.Buffers;

namespace Consul.Fast.Storage.Watches;

/// <summary>Records what one run of a query read, so that only relevant changes wake the query. A reused set does not allocate.</summary>
public sealed class WatchSet
{
    private readonly List<Topic> _topics = [];
    private readonly ArrayBufferWriter<byte> _keys = new();

    internal List<Topic> Topics => _topics;

    /// <summary>Watches one row by its key, which must be lowercased for case-insensitive tables.</summary>
    public void AddKey(WatchTable table, ReadOnlySpan<byte> key) => Add(table, key, isPrefix: false);

    /// <summary>Watches all rows whose key starts with a prefix; an empty prefix watches the whole table.</summary>
    public void AddPrefix(WatchTable table, ReadOnlySpan<byte> prefix) => Add(table, prefix, isPrefix: true);

    public void AddTable(WatchTable table) => AddPrefix(table, default);

    public void Clear()
    {
        _topics.Clear();
        _keys.ResetWrittenCount();
    }

    internal ReadOnlySpan<byte> GetKey(Topic topic) => _keys.WrittenSpan[topic.Key];

    internal void Add(WatchTable table, ReadOnlySpan<byte> key, bool isPrefix)
    {
        int start = _keys.WrittenCount;
        _keys.Write(key);
        _topics.Add(new Topic(table, start.._keys.WrittenCount, isPrefix));
    }

    internal readonly record struct Topic(WatchTable Table, Range Key, bool IsPrefix);
}

/// <summary>Tables that can be watched.</summary>
public enum WatchTable : byte
{
    Kv,
    Nodes,
    Services,
    Checks,

    /// <summary>Checks by status; a changed check reports both its old and its new status.</summary>
    CheckStates,
    Sessions,
    Coordinates,

    /// <summary>
    /// The instances of a service and the nodes they are on, without their checks; by the key of the service's index row.
    /// </summary>
    Instances,

    /// <summary>Connect-capable instances, by the name of the service they serve, node and service ID.</summary>
    ConnectServices,

    /// <summary>The checks of a service's instances, without those of the nodes; by the key of the service's index row.</summary>
    ServiceChecks,

    /// <summary>Rows of the index table, by lowercased name: the cheapest watch for a service (<c>service.web</c>).</summary>
    Index,

    /// <summary>Rows of all other tables; by <see cref="Tables.GenericTable{TRow}.GetTopic"/>.</summary>
    Generic,

    /// <summary>Rows of the catalogs of cluster peers; by <see cref="State.ImportedCatalog.GetTopic"/>.</summary>
    Imports,
}

using System.Buffers;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// What one run of a query read, so that it can be woken by exactly the changes that concern it. One that is used again allocates nothing.
/// </summary>
public sealed class WatchSet
{
    private readonly List<Topic> _topics = [];
    private readonly ArrayBufferWriter<byte> _keys = new();

    internal List<Topic> Topics => _topics;

    /// <summary>One row of a table, by its (lower-cased where the table says so) key.</summary>
    public void AddKey(WatchTable table, ReadOnlySpan<byte> key) => Add(table, key, isPrefix: false);

    /// <summary>All rows whose key starts with a prefix; the empty prefix is the whole table.</summary>
    public void AddPrefix(WatchTable table, ReadOnlySpan<byte> prefix) => Add(table, prefix, isPrefix: true);

    public void AddTable(WatchTable table) => AddPrefix(table, default);

    public void Clear()
    {
        _topics.Clear();
        _keys.ResetWrittenCount();
    }

    internal ReadOnlySpan<byte> KeyOf(Topic topic) => _keys.WrittenSpan[topic.Key];

    private void Add(WatchTable table, ReadOnlySpan<byte> key, bool isPrefix)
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

    /// <summary>Checks by their state: the states that a changed check left and entered.</summary>
    CheckStates,
    Sessions,
    Coordinates,

    /// <summary>
    /// The instances of a service and the nodes they are on, without their checks; by the key of the service's index row.
    /// </summary>
    Instances,

    /// <summary>Instances that represent a service in the mesh: by that service's name, node and service id.</summary>
    ConnectServices,

    /// <summary>The checks of a service's instances, without those of the nodes; by the key of the service's index row.</summary>
    ServiceChecks,

    /// <summary>Rows of the index table, by lower-cased name: the cheapest watch for a service (<c>service.web</c>).</summary>
    Index,

    /// <summary>Rows of all other tables; by <see cref="Tables.GenericTable{TRow}.TopicOf"/>.</summary>
    Rare,
}

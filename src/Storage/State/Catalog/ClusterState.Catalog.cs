using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of nodes and services.</summary>
public sealed partial class ClusterState
{
    /// <summary>The minimum length of a node ID prefix for lookups.</summary>
    private const int MinIdPrefix = 2;

    /// <summary>Returns all nodes, ordered by lowercased name.</summary>
    public QueryResult<IReadOnlyList<Node>> Nodes(WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Nodes);
        return new QueryResult<IReadOnlyList<Node>>(IndexOf(IndexNames.Nodes), ToList(Tables.Nodes.All()));
    }

    /// <summary>Finds a node by name, or else by an unambiguous ID prefix of at least two hex digits.</summary>
    public Node? FindNode(string nameOrIdPrefix) => FindNodeByName(nameOrIdPrefix) ?? FindNodeByIdPrefix(nameOrIdPrefix);

    /// <summary>Returns the node that a write to this name selects. Names are case-insensitive.</summary>
    public Node? FindNodeByName(string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        return Tables.Nodes.Get(key.Span);
    }

    /// <summary>Returns the node that a write with this ID selects, whatever its name.</summary>
    public Node? FindNodeById(string id)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddUuid(id);
        return Tables.NodesById.Get(key.Span) is { } row ? Tables.Nodes.Get(row) : null;
    }

    /// <summary>
    /// Returns every service with the distinct tags of its instances, ordered by name. The list is shared between states until a name
    /// or a tag changes.
    /// </summary>
    public QueryResult<IReadOnlyList<ServiceTags>> Services(WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Services);
        return new QueryResult<IReadOnlyList<ServiceTags>>(IndexOf(IndexNames.Services), _lists.GetDirectory(Tables).Services);
    }

    /// <summary>Returns service names and tags, built only from the instances that a filter lists.</summary>
    /// <param name="earlier">A result for an equivalent filter in any state, from which the new result is derived; may be null.</param>
    public QueryResult<ServiceDirectory> MatchingServices(DirectoryFilter filter, ServiceDirectory? earlier, WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Services);
        WatchRow(watches, "", IndexNames.Nodes);
        return new QueryResult<ServiceDirectory>(
            MaxIndex(IndexNames.Services, IndexNames.Nodes), (earlier ?? ServiceDirectory.Empty).Update(Tables, filter));
    }

    /// <summary>Returns a service's instances, ordered by node, then service ID. The list is cached until the service changes.</summary>
    public QueryResult<IReadOnlyList<ServiceInstance>> ServiceNodes(string service, WatchSet? watches)
    {
        IndexRow? row = Row(IndexNames.ServicePrefix, service);
        IReadOnlyList<ServiceInstance> instances = row?.Instances ?? BuildInstances(service, row);
        // Watch the instances: the service's index row also changes with its checks, which this query does not return.
        WatchRow(watches, PeerName, WatchTable.Instances, IndexNames.ServicePrefix, service);
        bool exists = instances.Count > 0;
        ulong index = ServiceIndex(service, exists, withChecks: false, exists ? null : watches);
        return new QueryResult<IReadOnlyList<ServiceInstance>>(index, instances);
    }

    /// <summary>Returns a node and its services, ordered by ID; null for an unknown node.</summary>
    public QueryResult<(Node Node, IReadOnlyList<NodeService> Services)?> NodeServices(string nameOrIdPrefix, WatchSet? watches)
    {
        Node? node = FindNode(nameOrIdPrefix);
        WatchNode(watches, node?.Name ?? nameOrIdPrefix);
        // Any new node may make an ID prefix match, or make it ambiguous.
        if (watches is not null && FindNodeByName(nameOrIdPrefix) is null && MayBeIdPrefix(nameOrIdPrefix))
            WatchRow(watches, "", IndexNames.Nodes);
        if (node is null) return new QueryResult<(Node Node, IReadOnlyList<NodeService> Services)?>(IndexOf(IndexNames.Nodes), null);
        WatchScope(watches, WatchTable.Services, node.Name);
        ulong index = MaxIndex(IndexNames.Nodes, IndexNames.Services);
        return new QueryResult<(Node Node, IReadOnlyList<NodeService> Services)?>(index, (node, ServicesOn(node.Name)));
    }

    public NodeService? NodeService(string node, string serviceId, WatchSet? watches = null)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(node);
        key.AddLower(serviceId);
        Watch(watches, PeerName, WatchTable.Services, key.Span);
        return Tables.Services.Get(key.Span);
    }

    private static bool MayBeIdPrefix(string text) =>
        text.Length >= MinIdPrefix && text.All(static c => c == '-' || char.IsAsciiHexDigit(c));

    private Node? FindNodeByIdPrefix(string prefix)
    {
        if (prefix.Length < MinIdPrefix) return null;
        // IDs are matched by whole bytes, so an odd trailing digit is ignored.
        if (prefix.Length % 2 != 0) prefix = prefix[..^1];
        Span<byte> digits = stackalloc byte[UuidText.MaxDigits];
        int count = UuidText.Normalize(prefix, digits);
        if (count < MinIdPrefix || count % 2 != 0) return null;
        ByteMapRange<byte[]> matches = Tables.NodesById.WithPrefix(digits[..count]);
        if (!matches.MoveNext()) return null;
        byte[] row = matches.Current.Value;
        return matches.MoveNext() ? null : Tables.Nodes.Get(row);
    }

    private List<NodeService> ServicesOn(string node)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node);
        return ToList(Tables.Services.WithPrefix(scope.Span));
    }

    private List<ServiceInstance> BuildInstances(string service, IndexRow? row)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        var instances = new List<ServiceInstance>();
        foreach (ByteMapEntry<NodeService> entry in Tables.ServicesByName.WithPrefix(scope.Span))
            instances.Add(new ServiceInstance(GetNode(entry.Key, scope.Span.Length), entry.Value));
        if (row is not null) row.Instances = instances;
        return instances;
    }

    /// <summary>Returns the node named in a service table key.</summary>
    /// <param name="scopeLength">The number of key bytes before the node name.</param>
    private Node GetNode(ReadOnlySpan<byte> key, int scopeLength) =>
        Tables.Nodes.Get(RowKey.GetFirstPart(key[scopeLength..]))
        ?? throw new InvalidOperationException("a service is registered on a node that does not exist");

    /// <summary>
    /// Returns the index for queries by service name. A service without instances uses the last-extinction index, so its index does not go
    /// backwards when the last instance is removed. That index is not watched: it changes whenever any service ends.
    /// </summary>
    private ulong ServiceIndex(string service, bool exists, bool withChecks, WatchSet? watches)
    {
        WatchRow(watches, IndexNames.ServicePrefix, service);
        IndexRow? row = (exists ? null : Row("", IndexNames.LastExtinction)) ?? Row(IndexNames.ServicePrefix, service);
        ulong stored = row?.Value ?? (withChecks ? DumpIndex : MaxIndex(IndexNames.Nodes, IndexNames.Services));
        return Math.Max(stored, RemovalIndexes.Find(Tables, RemovalScope.Service, service));
    }

    private void WatchNode(WatchSet? watches, string name)
    {
        if (watches is null) return;
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        Watch(watches, PeerName, WatchTable.Nodes, key.Span);
    }

    private void WatchScope(WatchSet? watches, WatchTable table, string scope)
    {
        if (watches is null) return;
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(scope);
        Watch(watches, PeerName, table, key.Span, isPrefix: true);
    }
}

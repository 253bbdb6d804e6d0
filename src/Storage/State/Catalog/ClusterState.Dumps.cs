using System.Net;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Catalog-wide queries: node dumps and service dumps.</summary>
public sealed partial class ClusterState
{
    /// <summary>The index of the last change to any node, service or check.</summary>
    public ulong DumpIndex => Math.Max(MaxIndex(IndexNames.Nodes, IndexNames.Services), IndexOf(IndexNames.Checks));

    public QueryResult<NodeInfo?> NodeInfo(string node, WatchSet? watches)
    {
        WatchNode(watches, node);
        WatchScope(watches, WatchTable.Services, node);
        WatchScope(watches, WatchTable.Checks, node);
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(node);
        return new QueryResult<NodeInfo?>(DumpIndex, Tables.Nodes.Get(key.Span) is { } found ? CatalogDump.GetInfo(Tables, found) : null);
    }

    /// <summary>
    /// Returns all nodes with their services and checks, ordered by lowercased name. The list is cached until the catalog changes, and
    /// unchanged nodes are reused after that.
    /// </summary>
    public QueryResult<IReadOnlyList<NodeInfo>> NodeDump(WatchSet? watches)
    {
        WatchCatalog(watches);
        return new QueryResult<IReadOnlyList<NodeInfo>>(DumpIndex, _lists.NodeDump.Get(Tables));
    }

    /// <summary>
    /// Returns the instances of all services with their checks, ordered by node, then service ID. Without a kind filter, the list is cached
    /// until the catalog changes, and unchanged instances are reused after that.
    /// </summary>
    /// <param name="kind">The service kind to return: empty for typical services, null for all.</param>
    public QueryResult<IReadOnlyList<CheckServiceNode>> ServiceDump(string? kind, WatchSet? watches)
    {
        if (kind is null)
        {
            WatchCatalog(watches);
            return new QueryResult<IReadOnlyList<CheckServiceNode>>(DumpIndex, _lists.ServiceDump.Get(Tables));
        }

        ulong index = KindIndex(kind.Length == 0 ? IndexNames.TypicalKind : kind, watches);
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        var instances = new List<CheckServiceNode>();
        ByteMap<NodeService> candidates = ServiceWriter.IsGateway(kind) ? Tables.Generic.Get(ServiceWriter.Gateways) : Tables.Services;
        foreach (ByteMapEntry<NodeService> entry in candidates.All())
        {
            if (entry.Value.Kind.Equals(kind, StringComparison.OrdinalIgnoreCase))
                instances.Add(GetHealth(GetNode(entry.Key, scopeLength: 0), entry.Value, ref scope));
        }

        return new QueryResult<IReadOnlyList<CheckServiceNode>>(index, instances);
    }

    /// <summary>
    /// Returns the instances whose address or tagged address matches, ordered by node, then service ID. As in Consul, the index is 0, so
    /// the query never waits for a higher index.
    /// </summary>
    public QueryResult<IReadOnlyList<ServiceInstance>> ServiceNodesByAddress(string address, WatchSet? watches)
    {
        Watch(watches, PeerName, WatchTable.Services, [], isPrefix: true);
        var instances = new List<ServiceInstance>();
        string wanted = NormalizeAddress(address);
        foreach (ByteMapEntry<NodeService> entry in Tables.Services.All())
        {
            if (ListensOn(entry.Value, wanted)) instances.Add(new ServiceInstance(GetNode(entry.Key, scopeLength: 0), entry.Value));
        }

        return new QueryResult<IReadOnlyList<ServiceInstance>>(0, instances);
    }

    private static bool ListensOn(NodeService service, string address) =>
        NormalizeAddress(service.Address) == address
        || service.TaggedAddresses?.Any(tagged => NormalizeAddress(tagged.Value.Address) == address) == true;

    /// <summary>Returns the canonical spelling of an IPv6 or IPv4-mapped address, and any other text unchanged.</summary>
    private static string NormalizeAddress(string text) =>
        text.Contains(':', StringComparison.Ordinal) && IPAddress.TryParse(text, out IPAddress? address)
            ? (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString() : text;

    /// <summary>Returns the index of a service kind, which advances when any service of that kind, its node or its checks change.</summary>
    private ulong KindIndex(string kind, WatchSet? watches)
    {
        WatchRow(watches, IndexNames.KindPrefix, kind);
        return Math.Max(Row(IndexNames.KindPrefix, kind)?.Value ?? 0, RemovalIndexes.Find(Tables, RemovalScope.Kind, kind));
    }

    private void WatchCatalog(WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Nodes);
        WatchRow(watches, "", IndexNames.Services);
        WatchRow(watches, "", IndexNames.Checks);
    }
}

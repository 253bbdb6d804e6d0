using System.Runtime.InteropServices;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Appends the rows of one node to a list.</summary>
/// <param name="earlier">The node's rows in the list that is being replaced.</param>
internal delegate void NodeRowBuilder<TRow>(StateTables tables, Node node, ReadOnlySpan<TRow> earlier, List<TRow> rows);

/// <summary>
/// Caches a list that covers the whole catalog and is ordered by node. The list is returned again while the catalog is unchanged. After a
/// change, only the rows of the affected nodes are rebuilt. Thread safe.
/// </summary>
/// <param name="countRows">Returns the length of the list.</param>
internal sealed class NodeListing<TRow>(Func<TRow, Node> getNode, Func<StateTables, int> countRows, NodeRowBuilder<TRow> addRows)
{
    /// <summary>A list retains its version of the tables, so it is dropped if it is not read for this many versions.</summary>
    public const int UnreadVersionsMax = 4096;

    private static readonly Listing s_empty = new(ByteMap<Node>.Empty, ByteMap<NodeService>.Empty, ByteMap<HealthCheck>.Empty, []);

    private static readonly Comparer<byte[]> s_keyOrder =
        Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    private volatile Listing _last = s_empty;

    public IReadOnlyList<TRow> Get(StateTables tables)
    {
        Listing last = _last;
        if (ReferenceEquals(last.Nodes, tables.Nodes) && ReferenceEquals(last.Services, tables.Services)
            && ReferenceEquals(last.Checks, tables.Checks))
        {
            return last.Rows;
        }

        List<TRow> rows = Rebuild(tables, CollectionsMarshal.AsSpan(last.Rows), FindChangedNodes(last, tables));
        _last = new Listing(tables.Nodes, tables.Services, tables.Checks, rows);
        return rows;
    }

    /// <summary>Notes a new version of the catalog. Called only by the apply loop.</summary>
    public void Age()
    {
        Listing last = _last;
        if (last != s_empty && ++last.UnreadVersions >= UnreadVersionsMax) _last = s_empty;
    }

    /// <returns>The keys of the nodes whose own row, instances or checks differ.</returns>
    private static SortedSet<byte[]> FindChangedNodes(Listing last, StateTables tables)
    {
        var nodes = new SortedSet<byte[]>(ByteMapDiff.Compare(last.Nodes, tables.Nodes).Select(static change => change.Key), s_keyOrder);
        if (last == s_empty) return nodes;
        byte[]? added = null;
        foreach (byte[] key in ByteMapDiff.Compare(last.Services, tables.Services).Select(static change => change.Key)
            .Concat(ByteMapDiff.Compare(last.Checks, tables.Checks).Select(static change => change.Key)))
        {
            ReadOnlySpan<byte> node = RowKey.GetFirstPart(key);
            if (added is null || !node.SequenceEqual(added)) nodes.Add(added = node.ToArray());
        }

        return nodes;
    }

    private List<TRow> Rebuild(StateTables tables, ReadOnlySpan<TRow> earlier, SortedSet<byte[]> changedNodes)
    {
        var rows = new List<TRow>(countRows(tables));
        foreach (byte[] key in changedNodes)
        {
            int start = FindFirst(earlier, key), end = start;
            while (end < earlier.Length && Compare(earlier[end], key) == 0) end++;
            rows.AddRange(earlier[..start]);
            if (tables.Nodes.Get(key) is { } node) addRows(tables, node, earlier[start..end], rows);
            earlier = earlier[end..];
        }

        rows.AddRange(earlier);
        return rows;
    }

    /// <summary>Returns the position of the first row that does not precede a node.</summary>
    private int FindFirst(ReadOnlySpan<TRow> rows, byte[] node)
    {
        int low = 0, high = rows.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (Compare(rows[middle], node) < 0) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    private int Compare(TRow row, byte[] node)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(getNode(row).Name);
        return key.Span.SequenceCompareTo(node);
    }

    private sealed class Listing(ByteMap<Node> nodes, ByteMap<NodeService> services, ByteMap<HealthCheck> checks, List<TRow> rows)
    {
        public ByteMap<Node> Nodes => nodes;

        public ByteMap<NodeService> Services => services;

        public ByteMap<HealthCheck> Checks => checks;

        public List<TRow> Rows => rows;

        public int UnreadVersions { get; set; }
    }
}

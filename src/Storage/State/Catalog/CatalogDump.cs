using System.Runtime.InteropServices;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// All instances with their checks in one list. The last list is kept, for all states that follow from each other: it is given again
/// while the catalog is the same, and the next one takes over the instances that have not changed. Thread safe.
/// </summary>
internal sealed class CatalogDump
{
    private volatile Listing _last = new(Catalog.Of(StateTables.Empty), [], []);

    /// <returns>Ordered by node, then service id.</returns>
    public IReadOnlyList<CheckServiceNode> Instances(StateTables tables)
    {
        Listing last = _last;
        var catalog = Catalog.Of(tables);
        if (last.Catalog != catalog) _last = last = Build(catalog, last);
        return last.Instances;
    }

    private static Listing Build(Catalog catalog, Listing before)
    {
        var listing = new Listing(catalog, new byte[catalog.Services.Count][], new CheckServiceNode[catalog.Services.Count]);
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        var checks = new List<HealthCheck>();
        Node? node = null;
        ReadOnlySpan<byte> nodeScope = default;
        (int count, int old, int ofNode) = (0, 0, 0);
        foreach ((byte[] key, NodeService service) in catalog.Services.All())
        {
            if (node is null || !key.AsSpan().StartsWith(nodeScope))
            {
                nodeScope = key.AsSpan(0, key.AsSpan().IndexOf((byte)0) + 1);
                node = ClusterState.NodeOf(catalog.Nodes, key);
                checks.Clear();
                catalog.AddChecks(ref scope, nodeScope, checks);
                ofNode = checks.Count;
            }

            CollectionsMarshal.SetCount(checks, ofNode);
            if (key.Length > nodeScope.Length) catalog.AddChecks(ref scope, key, checks);
            while (old < before.Keys.Length && before.Keys[old].AsSpan().SequenceCompareTo(key) < 0) old++;
            listing.Keys[count] = key;
            listing.Instances[count++] = old < before.Keys.Length && IsSame(before.Instances[old], node, service, checks)
                ? before.Instances[old++]
                : new CheckServiceNode(node, service, checks.ToArray());
        }

        return listing;
    }

    private static bool IsSame(CheckServiceNode instance, Node node, NodeService service, List<HealthCheck> checks) =>
        ReferenceEquals(instance.Node, node) && ReferenceEquals(instance.Service, service)
        && CollectionsMarshal.AsSpan(checks).SequenceEqual((HealthCheck[])instance.Checks, ReferenceEqualityComparer.Instance);

    private readonly record struct Catalog(ByteMap<Node> Nodes, ByteMap<NodeService> Services, ByteMap<HealthCheck> ChecksByInstance)
    {
        public static Catalog Of(StateTables tables) => new(tables.Nodes, tables.Services, tables.ChecksByInstance);

        /// <param name="scope">Only its memory is used.</param>
        /// <param name="instance">A key of the table of services; without the id for the checks of the node.</param>
        public void AddChecks(ref KeyBuilder scope, scoped ReadOnlySpan<byte> instance, List<HealthCheck> checks)
        {
            scope.Clear();
            scope.Add(instance);
            scope.AddSeparator();
            foreach (ByteMapEntry<HealthCheck> check in ChecksByInstance.WithPrefix(scope.Span)) checks.Add(check.Value);
        }
    }

    /// <param name="Keys">Of the instances, in the table of services.</param>
    private sealed record Listing(Catalog Catalog, byte[][] Keys, CheckServiceNode[] Instances);
}

using System.Runtime.InteropServices;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Builds the list of all instances with their checks. The last list is cached across all states of a lineage: it is returned again while
/// the catalog is unchanged, and the next list reuses its unchanged instances. Thread safe.
/// </summary>
internal sealed class CatalogDump
{
    private volatile Listing _last = new(Catalog.Create(StateTables.Empty), [], []);

    /// <returns>The instances, ordered by node, then service ID.</returns>
    public IReadOnlyList<CheckServiceNode> Instances(StateTables tables)
    {
        Listing last = _last;
        var catalog = Catalog.Create(tables);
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
                node = ClusterState.GetNode(catalog.Nodes, key);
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
        public static Catalog Create(StateTables tables) => new(tables.Nodes, tables.Services, tables.ChecksByInstance);

        /// <param name="scope">A scratch buffer; its contents are overwritten.</param>
        /// <param name="instance">A key of the services table; omit the service ID to get the node's checks.</param>
        public void AddChecks(ref KeyBuilder scope, scoped ReadOnlySpan<byte> instance, List<HealthCheck> checks)
        {
            scope.Clear();
            scope.Add(instance);
            scope.AddSeparator();
            foreach (ByteMapEntry<HealthCheck> check in ChecksByInstance.WithPrefix(scope.Span)) checks.Add(check.Value);
        }
    }

    /// <param name="Keys">The instances' keys in the services table.</param>
    private sealed record Listing(Catalog Catalog, byte[][] Keys, CheckServiceNode[] Instances);
}

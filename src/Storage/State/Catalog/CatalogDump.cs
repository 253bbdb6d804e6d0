using System.Runtime.InteropServices;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Builds one node's rows of the node dump and of the service dump.</summary>
internal static class CatalogDump
{
    public static NodeInfo GetInfo(StateTables tables, Node node)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node.Name);
        return new NodeInfo(
            node, ClusterState.ToList(tables.Services.WithPrefix(scope.Span)), ClusterState.ToList(tables.Checks.WithPrefix(scope.Span)));
    }

    /// <summary>Appends a node's instances with their checks, ordered by service ID. Unchanged instances keep their identity.</summary>
    public static void AddInstances(StateTables tables, Node node, ReadOnlySpan<CheckServiceNode> earlier, List<CheckServiceNode> rows)
    {
        var reusable = new Dictionary<NodeService, CheckServiceNode>(earlier.Length, ReferenceEqualityComparer.Instance);
        foreach (CheckServiceNode instance in earlier) reusable[instance.Service] = instance;
        byte[] nodeScope = RowKey.GetScope(node.Name);
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        var checks = new List<HealthCheck>();
        AddChecks(tables, ref scope, nodeScope, checks);
        int nodeChecks = checks.Count;
        foreach (ByteMapEntry<NodeService> row in tables.Services.WithPrefix(nodeScope))
        {
            CollectionsMarshal.SetCount(checks, nodeChecks);
            if (row.Key.Length > nodeScope.Length) AddChecks(tables, ref scope, row.Key, checks);
            var instance = new CheckServiceNode(node, row.Value, checks.ToArray());
            rows.Add(reusable.TryGetValue(row.Value, out CheckServiceNode? old) && old.HasSameRows(instance) ? old : instance);
        }
    }

    /// <param name="scope">A scratch buffer; its contents are overwritten.</param>
    /// <param name="instance">A key of the services table; omit the service ID to get the node's checks.</param>
    private static void AddChecks(StateTables tables, ref KeyBuilder scope, ReadOnlySpan<byte> instance, List<HealthCheck> checks)
    {
        scope.Clear();
        scope.Add(instance);
        scope.AddSeparator();
        foreach (ByteMapEntry<HealthCheck> check in tables.ChecksByInstance.WithPrefix(scope.Span)) checks.Add(check.Value);
    }
}

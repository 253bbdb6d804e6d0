using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Derives what each command did to a service's instances, by undoing the catalog's changes on a private version of its tables. The apply
/// loop therefore records only rows, and does no work for services without a stream. Not thread safe.
/// </summary>
internal sealed class ServiceRewind(StateTables tables, string service)
{
    private readonly string _service = ToLower(service);
    private readonly ByteMapEdit<Node> _nodes = new(tables.Nodes);
    private readonly ByteMapEdit<NodeService> _services = new(tables.Services);
    private readonly ByteMapEdit<HealthCheck> _checks = new(tables.Checks);

    /// <summary>Returns the commands that changed the service, oldest first. Can be called once.</summary>
    /// <param name="changes">All changes from some index up to the tables, in commit order.</param>
    public List<HealthCommit> FindCommits(List<CatalogChange> changes)
    {
        // A node that had an instance at any time either still has one, or has a change that replaced it.
        HashSet<string> nodes = [.. changes.Where(change => IsInstance(change.Before) || HasInstance(change.Node)).Select(GetNode)];
        var commits = new List<HealthCommit>();
        foreach (var command in changes.Where(change => nodes.Contains(GetNode(change))).Reverse().GroupBy(static change => change.Index))
        {
            string[] touched = [.. command.Select(GetNode).Distinct().Order(StringComparer.Ordinal)];
            CheckServiceNode[] after = [.. touched.SelectMany(ListInstances)];
            foreach (CatalogChange change in command) Undo(change);
            if (Compare(touched.SelectMany(ListInstances), after) is [_, ..] updates) commits.Add(new HealthCommit(command.Key, updates));
        }

        commits.Reverse();
        return commits;
    }

    /// <summary>Converts a name as the tables' keys do.</summary>
    private static string ToLower(string name) => name.ToLowerInvariant();

    private static string GetNode(CatalogChange change) => ToLower(change.Node);

    /// <summary>Deregistrations come first, because an instance may reappear under a differently cased name.</summary>
    private static List<InstanceUpdate> Compare(IEnumerable<CheckServiceNode> before, CheckServiceNode[] after)
    {
        var removed = before.ToDictionary(static instance => (instance.Node.Name, instance.Service.Id));
        var updates = new List<InstanceUpdate>();
        foreach (CheckServiceNode instance in after)
        {
            removed.Remove((instance.Node.Name, instance.Service.Id), out CheckServiceNode? earlier);
            if (earlier?.HasSameRows(instance) != true) updates.Add(new InstanceUpdate(earlier, instance));
        }

        return [.. removed.Values.Select(static instance => new InstanceUpdate(instance, After: null)), .. updates];
    }

    private static void Undo<TRow>(ByteMapEdit<TRow> table, CatalogChange change)
    {
        if (change.Before is TRow row) table.Set(change.Key, row);
        else table.Remove(change.Key);
    }

    private void Undo(CatalogChange change)
    {
        if (change.Table == CatalogTable.Nodes) Undo(_nodes, change);
        else if (change.Table == CatalogTable.Services) Undo(_services, change);
        else Undo(_checks, change);
    }

    private bool IsInstance(object? row) => row is NodeService instance && ToLower(instance.Service) == _service;

    private bool HasInstance(string node)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(_service);
        scope.AddScope(node);
        return tables.ServicesByName.WithPrefix(scope.Span).MoveNext();
    }

    /// <summary>Returns a node's instances as a health query would: each with the node's checks, followed by its own.</summary>
    private List<CheckServiceNode> ListInstances(string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        if (_nodes.Get(key.Span) is not { } node) return [];
        key.AddSeparator();
        var checks = new List<HealthCheck>();
        foreach (ByteMapEntry<HealthCheck> check in _checks.WithPrefix(key.Span)) checks.Add(check.Value);
        ILookup<string, HealthCheck> byInstance = checks.ToLookup(static check => ToLower(check.ServiceId));

        var instances = new List<CheckServiceNode>();
        foreach (ByteMapEntry<NodeService> entry in _services.WithPrefix(key.Span))
        {
            if (!IsInstance(entry.Value)) continue;
            IEnumerable<HealthCheck> own = entry.Value.Id.Length == 0 ? [] : byInstance[ToLower(entry.Value.Id)];
            instances.Add(new CheckServiceNode(node, entry.Value, [.. byInstance[""], .. own]));
        }

        return instances;
    }
}

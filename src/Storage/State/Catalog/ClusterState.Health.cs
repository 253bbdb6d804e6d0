using System.Text;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of health checks.</summary>
public sealed partial class ClusterState
{
    /// <summary>
    /// Returns a service's instances with their checks, ordered by node, then service ID. Node checks precede service checks, each ordered
    /// by ID. The list is cached until the service or one of its nodes or checks changes.
    /// </summary>
    public QueryResult<IReadOnlyList<CheckServiceNode>> CheckServiceNodes(string service, WatchSet? watches)
    {
        IndexRow? row = Row(IndexNames.ServicePrefix, service);
        IReadOnlyList<CheckServiceNode> instances = row?.Health ?? BuildHealth(service, row);
        ulong index = ServiceIndex(service, instances.Count > 0, withChecks: true, watches);
        return new QueryResult<IReadOnlyList<CheckServiceNode>>(index, instances);
    }

    /// <summary>Returns the changes to a service's instances between an index and this state, in commit order.</summary>
    /// <returns>Null if the change log no longer has all changes after the index.</returns>
    public List<HealthCommit>? ReadHealthChanges(string service, ulong after) =>
        ReadCatalogChanges(after) is { } changes ? new ServiceRewind(Tables, service).FindCommits(changes) : null;

    /// <summary>Watches every change to a service's instances.</summary>
    /// <param name="peer">The cluster peer that the service is imported from; empty for a local service.</param>
    public static void WatchHealth(string service, WatchSet watches, string peer = "") =>
        WatchRow(watches, peer, WatchTable.Index, IndexNames.ServicePrefix, service);

    public HealthCheck? NodeCheck(string node, string checkId)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(node);
        key.AddLower(checkId);
        return Tables.Checks.Get(key.Span);
    }

    /// <summary>Counts the checks in each status.</summary>
    public CheckCounts CountChecks()
    {
        CheckCounts counts = new(Passing: Tables.Checks.Count - UnhealthyChecks.Count, Warning: 0, Critical: 0);
        foreach (ByteMapEntry<HealthCheck> entry in UnhealthyChecks.All()) counts = counts.With(entry.Value);
        return counts;
    }

    /// <summary>An index that changes whenever a check or a service instance changes.</summary>
    public ulong HealthIndex => Math.Max(IndexOf(IndexNames.Checks), IndexOf(IndexNames.Services));

    /// <summary>Returns the checks that are critical or have a warning, ordered by node, then ID.</summary>
    public List<HealthCheck> FailingChecks()
    {
        var checks = new List<HealthCheck>();
        foreach (ByteMapEntry<HealthCheck> entry in UnhealthyChecks.All())
        {
            if (entry.Value.Status is CheckStatus.Critical or CheckStatus.Warning) checks.Add(entry.Value);
        }

        return checks;
    }

    /// <summary>Returns all checks on a node, ordered by ID.</summary>
    public QueryResult<IReadOnlyList<HealthCheck>> NodeChecks(string node, WatchSet? watches)
    {
        WatchScope(watches, WatchTable.Checks, node);
        return new QueryResult<IReadOnlyList<HealthCheck>>(IndexOf(IndexNames.Checks), ChecksOn(node));
    }

    /// <summary>Returns the checks of a service's instances, ordered by node, then ID.</summary>
    public QueryResult<IReadOnlyList<HealthCheck>> ServiceChecks(string service, WatchSet? watches)
    {
        WatchRow(watches, PeerName, WatchTable.ServiceChecks, IndexNames.ServicePrefix, service);
        return new QueryResult<IReadOnlyList<HealthCheck>>(IndexOf(IndexNames.Checks), GetChecks(service));
    }

    /// <summary>Returns a service's checks with an index that also covers their nodes. For queries filtered by node metadata.</summary>
    public QueryResult<IReadOnlyList<HealthCheck>> ServiceChecksWithNodes(string service, WatchSet? watches)
    {
        IReadOnlyList<HealthCheck> checks = ServiceChecks(service, watches).Value;
        ulong index = ServiceIndex(service, exists: true, withChecks: true, watches);
        // The service's index does not cover the nodes of renamed instances, whose checks keep the old name.
        foreach (HealthCheck check in checks)
        {
            WatchNode(watches, check.Node);
            index = Math.Max(index, FindNodeByName(check.Node)?.ModifyIndex ?? 0);
        }

        return new(index, checks);
    }

    /// <summary>Like <see cref="ChecksInState"/>, with an index that covers the nodes. For queries filtered by node metadata.</summary>
    public QueryResult<IReadOnlyList<HealthCheck>> ChecksInStateWithNodes(string state, WatchSet? watches)
    {
        WatchRow(watches, "", IndexNames.Nodes);
        return new(MaxIndex(IndexNames.Checks, IndexNames.Nodes), ChecksInState(state, watches).Value);
    }

    /// <summary>Returns the checks in a state, ordered by node, then ID. The list of a standard state is shared by its readers.</summary>
    /// <param name="state">A <see cref="CheckStatus"/> (case-insensitive), or <c>any</c> (case-sensitive).</param>
    public QueryResult<IReadOnlyList<HealthCheck>> ChecksInState(string state, WatchSet? watches)
    {
        if (state == CheckStatus.Any) WatchRow(watches, "", IndexNames.Checks);
        else if (watches is not null) Watch(watches, PeerName, WatchTable.CheckStates, Encoding.UTF8.GetBytes(state.ToLowerInvariant()));
        return new QueryResult<IReadOnlyList<HealthCheck>>(IndexOf(IndexNames.Checks), _lists.GetChecks(Tables, state));
    }

    private ByteMap<HealthCheck> UnhealthyChecks => Tables.Generic.Get(CheckWriter.Unhealthy);

    private List<CheckServiceNode> BuildHealth(string service, IndexRow? row)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        var instances = new List<CheckServiceNode>();
        var checkScope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        foreach (ByteMapEntry<NodeService> entry in Tables.ServicesByName.WithPrefix(scope.Span))
            instances.Add(GetHealth(GetNode(entry.Key, scope.Span.Length), entry.Value, ref checkScope));
        if (row is not null) row.Health = instances;
        return instances;
    }

    /// <param name="scope">A scratch buffer; its contents are overwritten.</param>
    private CheckServiceNode GetHealth(Node node, NodeService service, ref KeyBuilder scope)
    {
        var checks = new List<HealthCheck>();
        scope.Clear();
        scope.AddScope(node.Name);
        scope.AddSeparator();
        foreach (ByteMapEntry<HealthCheck> check in Tables.ChecksByInstance.WithPrefix(scope.Span)) checks.Add(check.Value);
        if (service.Id.Length > 0) AddInstanceChecks(ref scope, node, service, checks);
        return new CheckServiceNode(node, service, checks);
    }

    private void AddInstanceChecks(ref KeyBuilder scope, Node node, NodeService service, List<HealthCheck> checks)
    {
        scope.Clear();
        scope.AddScope(node.Name);
        scope.AddScope(service.Id);
        foreach (ByteMapEntry<HealthCheck> check in Tables.ChecksByInstance.WithPrefix(scope.Span)) checks.Add(check.Value);
    }

    private List<HealthCheck> ChecksOn(string node)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node);
        return ToList(Tables.Checks.WithPrefix(scope.Span));
    }

    private List<HealthCheck> GetChecks(string service)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        return ToList(Tables.ChecksByService.WithPrefix(scope.Span));
    }
}

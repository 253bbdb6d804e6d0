using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Outages;

/// <summary>
/// Updates this agent's own instances in a last result from the local state. It adds no instance, because only a server can decide what
/// the DNS token may see. Thread safe.
/// </summary>
internal sealed class LocalHealthOverlay(LocalState local, string ownDatacenter)
{
    /// <param name="datacenter">The datacenter that the result was read from.</param>
    public object Apply(object result, string datacenter) => result switch
    {
        IReadOnlyList<CheckServiceNode> instances when datacenter == ownDatacenter =>
            instances.Select(Update).OfType<CheckServiceNode>().ToArray(),
        PreparedQueryExecuteResponse { Nodes: { } instances } query when query.Datacenter == ownDatacenter => Filter(query, instances),
        _ => result,
    };

    private PreparedQueryExecuteResponse Filter(PreparedQueryExecuteResponse query, IReadOnlyList<CheckServiceNode> instances)
    {
        int[] removed = [.. Enumerable.Range(0, instances.Count).Where(index => HasFailed(instances[index]))];
        return query with
        {
            Nodes = [.. instances.Where((_, index) => !removed.Contains(index))],
            TieGroupEnds = query.TieGroupEnds?.Select(end => end - removed.Count(index => index < end)).Distinct().ToArray(),
        };
    }

    /// <summary>A check that was already critical in a prepared query's result is one that the query ignores.</summary>
    private bool HasFailed(CheckServiceNode instance) => Update(instance) is not { } current
        || (!ReferenceEquals(current, instance) && GetCriticalIds(current).Except(GetCriticalIds(instance)).Any());

    private static IEnumerable<string> GetCriticalIds(CheckServiceNode instance) =>
        instance.Checks.Where(static check => check.Status == CheckStatus.Critical).Select(static check => check.CheckId);

    /// <summary>Returns the instance with its current checks, which include maintenance; null if it is deregistered or has moved.</summary>
    private CheckServiceNode? Update(CheckServiceNode instance)
    {
        if (instance.Node.PeerName.Length > 0 || !IsSame(instance.Node.Name, local.NodeName)) return instance;
        NodeService known = instance.Service;
        if (local.Service(known.Id) is not { } current) return null;
        if (!IsSame(current.Service, known.Service) || current.Address != known.Address || current.Port != known.Port) return null;
        return instance with { Checks = [.. local.Checks().Where(check => check.ServiceId is "" || IsSame(check.ServiceId, known.Id))] };
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}

using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Lists the services that have an instance matching a filter expression and node metadata. It retains the last result of each query, so
/// the next result filters only the instances that have changed. Thread safe.
/// </summary>
internal sealed class FilteredServiceLists(TimeProvider time)
{
    /// <summary>Charged for each result in addition to its size, which bounds the number of results.</summary>
    private const int ResultBytes = 4096;

    private readonly ExpiringTable<Query, ServiceDirectory> _results = new(MemoryBudget.Process.FilteredListBytes, time);

    /// <param name="filter">Compiled from the request.</param>
    public QueryResult<ServiceDirectory> Find(
        ClusterState state, DcSpecificRequest request, ListFilter<ServiceInstance> filter, Authorizer authorizer, WatchSet? watches)
    {
        // Authorizers are immutable, so a change of permissions selects another result.
        Authorizer? restriction = authorizer.ReadsCatalog ? null : authorizer;
        string nodeMeta = string.Concat(
            filter.NodeMeta?.Select(static pair => $"{pair.Key.Length}:{pair.Key}{pair.Value.Length}:{pair.Value}") ?? []);
        var query = new Query(request.Filter, nodeMeta, restriction);
        ServiceDirectory? earlier = _results.Find(query);
        QueryResult<ServiceDirectory> found =
            state.MatchingServices((node, service) => Match(filter, restriction, node, service), earlier, watches);
        long bytes = ResultBytes + found.Value.Size + (sizeof(char) * (request.Filter.Length + nodeMeta.Length));
        if (bytes > _results.EntryBytesMax) _results.Remove(query);
        else if (found.Value != earlier) _results.Set(query, found.Value, bytes);
        return found;
    }

    /// <summary>
    /// The list needs only <c>service:read</c>, but an instance also needs <c>node:read</c>. Without that permission the filter sees only
    /// what the list shows: the name and the tags.
    /// </summary>
    private static (bool IsListed, bool IsHidden) Match(
        ListFilter<ServiceInstance> filter, Authorizer? restriction, Node node, NodeService service)
    {
        if (restriction?.MayRead(AccessResource.Service, service.Service) == false) return (IsListed: false, IsHidden: true);
        if (restriction?.MayRead(AccessResource.Node, node.Name) != false)
            return (filter.Matches(new ServiceInstance(node, service), node), IsHidden: false);
        var visible = new ServiceInstance(new Node(), new NodeService { Service = service.Service, Tags = service.Tags });
        return (filter.Matches(visible, node: null), IsHidden: true);
    }

    /// <param name="Restriction">Null for all callers that may read the whole catalog.</param>
    private readonly record struct Query(string Filter, string NodeMeta, Authorizer? Restriction);
}

using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// One kind of list query. Every list query takes the same steps: compile the filter, find the rows, apply ACLs, filter the rows, and sort
/// them by distance. Thread safe.
/// </summary>
/// <param name="datacenter">The local datacenter. Coordinates from other datacenters are not comparable.</param>
/// <param name="selectors">The fields available to filter expressions.</param>
/// <param name="find">
/// Finds the rows in order and registers the watches. It must select rows only by the request's subject, without further filtering.
/// </param>
internal sealed class ListQuery<TRequest, TRow>(
    BlockingQuery queries,
    string datacenter,
    Selectable<TRow> selectors,
    Func<ClusterState, TRequest, WatchSet?, QueryResult<IReadOnlyList<TRow>>> find)
    where TRequest : QueryRequest
{
    /// <summary>Narrows the rows by tags or health; null for a list without such parameters.</summary>
    public Func<TRequest, IReadOnlyList<TRow>, IReadOnlyList<TRow>>? Narrow { get; init; }

    /// <summary>Gets and replaces a row's service, for merging the central configuration. Null for a list without services.</summary>
    public (Func<TRow, NodeService> Get, Func<TRow, NodeService, TRow> Replace)? Service { get; init; }

    /// <summary>Returns a row's node, for node metadata filters. Null for a list that ignores node metadata.</summary>
    public Func<ClusterState, TRow, Node?>? GetNode { get; init; }

    /// <summary>Returns a row's node name, for sorting by distance. Null for a list that is not sorted.</summary>
    public Func<TRow, string>? GetNodeName { get; init; }

    /// <summary>Whether an unchanged list is omitted from the reply if the caller accepts a "not modified" reply.</summary>
    public bool MayBeNotModified { get; init; }

    /// <summary>Returns whether <c>find</c> will scan only a few rows. Null if that cannot be known in advance.</summary>
    public Func<ClusterState, TRequest, bool>? IsShort { get; init; }

    /// <summary>Called once per request, to update the service query metrics.</summary>
    public Action<TRequest>? OnRequest { get; init; }

    /// <summary>Called with the number of rows found.</summary>
    public Action<TRequest, int>? Found { get; init; }

    public ValueTask<RpcResult<IReadOnlyList<TRow>>> RunAsync(TRequest request, AclFilter<IReadOnlyList<TRow>> acl)
    {
        if (!ListFilter<TRow>.TryCreate(request, selectors, out ListFilter<TRow> filter, out string error))
            return new(RpcResult<IReadOnlyList<TRow>>.Fail(error));
        OnRequest?.Invoke(request);
        return queries.RunAsync(
            request,
            (List: this, Request: request, Filter: filter, Acl: acl),
            static (state, a, watches) => a.List.Evaluate(state, a.Request, a.Filter, a.Acl, watches),
            static (state, a) => a.List.IsShort?.Invoke(state.ImportedFrom(a.Request.PeerName), a.Request) == true);
    }

    private QueryOutcome<IReadOnlyList<TRow>> Evaluate(
        ClusterState state, TRequest request, ListFilter<TRow> filter, AclFilter<IReadOnlyList<TRow>> acl, WatchSet? watches)
    {
        // A peer's catalog has no coordinates, so its nodes are never mistaken for the local nodes of the same names.
        state = state.ImportedFrom(request.PeerName);
        QueryResult<IReadOnlyList<TRow>> found = find(state, request, watches);
        if (MayBeNotModified && request.IsUnmodified(found.Index)) return new(found.Index, Unset.List<TRow>(), NotModified: true);
        IReadOnlyList<TRow> filtered = acl.Apply(found.Value, out bool isFiltered);
        ulong index = found.Index;
        if (request is ServiceSpecificRequest { MergeCentralConfig: true, PeerName: "" } && Service is { } service)
        {
            var merged = CentralConfigMerge.Apply(state, found with { Value = filtered }, service.Get, service.Replace, watches);
            if (merged.Error is not null) return merged;
            (index, filtered) = (merged.Index, merged.Value);
        }

        if (Narrow is not null) filtered = Narrow(request, filtered);
        Found?.Invoke(request, filtered.Count);
        filtered = GetNode is null ? filter.Keep(filtered) : filter.Keep(filtered, state, GetNode);
        if (GetNodeName is not null) filtered = DistanceSort.Apply(filtered, request.Source, datacenter, state, GetNodeName);
        return new QueryOutcome<IReadOnlyList<TRow>>(index, filtered) { FilteredByAcls = isFiltered };
    }
}

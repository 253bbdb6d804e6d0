using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// One kind of list. All are read in the same steps: compile the filter, find the rows, apply ACLs, keep the rows that match, and
/// sort them by distance. Thread safe.
/// </summary>
/// <param name="datacenter">The server's own: distances to another do not compare.</param>
/// <param name="selectors">What a filter expression may name.</param>
/// <param name="find">The rows in their order, and what to watch. It must not narrow them by anything but the request's subject.</param>
internal sealed class ListQuery<TRequest, TRow>(
    BlockingQuery queries,
    string datacenter,
    Selectable<TRow> selectors,
    Func<ClusterState, TRequest, WatchSet?, QueryResult<IReadOnlyList<TRow>>> find)
    where TRequest : QueryRequest
{
    /// <summary>Narrows the rows by tags or health; null for a list without such parameters.</summary>
    public Func<TRequest, IReadOnlyList<TRow>, IReadOnlyList<TRow>>? Narrow { get; init; }

    /// <summary>The node whose metadata must match; null for a list that ignores node metadata.</summary>
    public Func<ClusterState, TRow, Node?>? NodeOf { get; init; }

    /// <summary>The name of the node whose distance counts; null for a list that is not sorted.</summary>
    public Func<TRow, string>? NodeNameOf { get; init; }

    /// <summary>Whether a list that has not changed is left out for a caller that allows it.</summary>
    public bool MayBeNotModified { get; init; }

    /// <summary>Whether <c>find</c> will look at few rows; null when that is never known.</summary>
    public Func<ClusterState, TRequest, bool>? IsShort { get; init; }

    /// <summary>Counts the reads of services by name.</summary>
    public Action<TRequest>? Asked { get; init; }

    /// <summary>Gets the number of rows that were found.</summary>
    public Action<TRequest, int>? Found { get; init; }

    public ValueTask<RpcResult<IReadOnlyList<TRow>>> RunAsync(TRequest request, AclFilter<IReadOnlyList<TRow>> acl)
    {
        if (!ListFilter<TRow>.TryCreate(request, selectors, out ListFilter<TRow> filter, out string error))
            return new(RpcResult<IReadOnlyList<TRow>>.Fail(error));
        Asked?.Invoke(request);
        return queries.RunAsync(
            request,
            (List: this, Request: request, Filter: filter, Acl: acl),
            static (state, a, watches) => a.List.Evaluate(state, a.Request, a.Filter, a.Acl, watches),
            static (state, a) => a.List.IsShort?.Invoke(state, a.Request) == true);
    }

    private QueryOutcome<IReadOnlyList<TRow>> Evaluate(
        ClusterState state, TRequest request, ListFilter<TRow> filter, AclFilter<IReadOnlyList<TRow>> acl, WatchSet? watches)
    {
        QueryResult<IReadOnlyList<TRow>> found = find(state, request, watches);
        if (MayBeNotModified && request.IsUnmodified(found.Index)) return new(found.Index, Unset.List<TRow>(), NotModified: true);
        IReadOnlyList<TRow> kept = acl.Apply(found.Value, out bool isFiltered);
        if (Narrow is not null) kept = Narrow(request, kept);
        Found?.Invoke(request, kept.Count);
        kept = NodeOf is null ? filter.Keep(kept) : filter.Keep(kept, state, NodeOf);
        if (NodeNameOf is not null) kept = DistanceSort.Apply(kept, request.Source, datacenter, state, NodeNameOf);
        return new QueryOutcome<IReadOnlyList<TRow>>(found.Index, kept) { FilteredByAcls = isFiltered };
    }
}

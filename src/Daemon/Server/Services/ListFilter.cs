using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Filters query results by node metadata and by filter expression. Created once per RPC, before any lookup, so that an invalid expression
/// fails even on an empty catalog.
/// </summary>
internal sealed class ListFilter<T>
{
    private static readonly ListFilter<T> s_none = new(expression: null, nodeMeta: null);

    private readonly Predicate<T>? _expression;

    private ListFilter(Predicate<T>? expression, IReadOnlyList<KeyValuePair<string, string>>? nodeMeta)
    {
        _expression = expression;
        NodeMeta = nodeMeta is { Count: > 0 } ? nodeMeta : null;
    }

    /// <summary>The required node metadata, or null.</summary>
    public IReadOnlyList<KeyValuePair<string, string>>? NodeMeta { get; }

    public static bool TryCreate(QueryRequest request, Selectable<T> selectors, out ListFilter<T> filter, out string error)
    {
        (filter, error) = (s_none, "");
        if (request is { Filter.Length: 0, NodeMetaFilters: null or { Count: 0 } }) return true;
        bool valid = FilterExpression.TryCompile(request.Filter, selectors, out Predicate<T>? expression, out error);
        filter = new ListFilter<T>(expression, request.NodeMetaFilters);
        return valid;
    }

    /// <summary>
    /// Returns the matching rows in order, or the same list if there is no filter. An empty result is an unset (nil) list, unless a filter
    /// expression produced it.
    /// </summary>
    /// <param name="getNode">Returns a row's node, or null if the node no longer exists.</param>
    public IReadOnlyList<T> Keep<TState>(IReadOnlyList<T> rows, TState state, Func<TState, T, Node?> getNode)
    {
        if (_expression is null && NodeMeta is null) return Unset.IfEmpty(rows);
        var filtered = new List<T>();
        foreach (T row in rows)
        {
            if (Matches(row, NodeMeta is null ? null : getNode(state, row))) filtered.Add(row);
        }

        return _expression is null ? Unset.IfEmpty<T>(filtered) : filtered;
    }

    /// <summary>Returns the rows that match the filter expression, ignoring node metadata.</summary>
    public IReadOnlyList<T> Keep(IReadOnlyList<T> rows) =>
        _expression is null ? Unset.IfEmpty(rows) : [.. rows.Where(row => _expression(row))];

    /// <summary>Whether one row matches the node metadata and the expression.</summary>
    public bool Matches(T row, Node? node) => (NodeMeta is null || HasMeta(node, NodeMeta)) && (_expression is null || _expression(row));

    private static bool HasMeta(Node? node, IReadOnlyList<KeyValuePair<string, string>> wanted)
    {
        if (node?.Meta is not { } meta) return false;
        foreach ((string key, string value) in wanted)
        {
            if (!meta.TryGetValue(key, out string found) || found != value) return false;
        }

        return true;
    }
}

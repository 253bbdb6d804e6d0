using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>Filters a view's instances for a request, using the same rules as the servers.</summary>
internal static class InstanceFilter
{
    /// <param name="keeps">The predicate; null if the request selects all instances.</param>
    /// <param name="error">The error in the filter expression.</param>
    public static bool TryCreate(ServiceSpecificRequest request, out Predicate<CheckServiceNode>? keeps, out string error)
    {
        keeps = null;
        if (!FilterExpression.TryParse(request.Filter, out FilterExpression? expression, out error)) return false;
        if (expression is not null && !expression.TryBind(FilterSelectors.CheckServiceNode, out keeps, out error)) return false;
        bool byTags = request.SelectsByTags;
        SortedMap<string>? meta = request.NodeMetaFilters;
        if (!byTags && meta is not { Count: > 0 }) return true;
        Predicate<CheckServiceNode>? passes = keeps;
        keeps = instance => (!byTags || request.HasRequiredTags(instance.Service)) && HasMeta(instance.Node, meta)
            && (passes is null || passes(instance));
        return true;
    }

    private static bool HasMeta(Node node, SortedMap<string>? wanted) => wanted is null
        || wanted.All(pair => node.Meta is { } meta && meta.TryGetValue(pair.Key, out string value) && value == pair.Value);
}

namespace Consul.Fast.Storage.Records;

/// <summary>
/// Compares records, ignoring their indexes. Null and empty lists are equal: not every path through the catalog preserves the difference,
/// so such records would be re-synced forever.
/// </summary>
[Comparisons(typeof(NodeService), typeof(HealthCheck))]
public static partial class RecordComparison
{
    /// <summary>Compares two checks; node names are case-insensitive.</summary>
    public static bool Same(HealthCheck left, HealthCheck right) =>
        left.Node.Equals(right.Node, StringComparison.OrdinalIgnoreCase)
        && SameFields(left.Node == right.Node ? left : left with { Node = right.Node }, right);

    public static bool Same(SortedMap<string>? left, SortedMap<string>? right) => SameMap(left, right, static (a, b) => a == b);

    /// <summary>Ignores the sidecar, which agents never register in the catalog.</summary>
    private static bool Same(ServiceConnect? left, ServiceConnect? right) => left?.Native == right?.Native;

    private static bool Same(ServiceWeights? left, ServiceWeights? right) =>
        (left ?? ServiceWeights.Default) == (right ?? ServiceWeights.Default);

    private static bool Same(FreeMap? left, FreeMap? right) => FreeMap.Same(left, right);

    private static bool SameList<T>(IReadOnlyList<T>? left, IReadOnlyList<T>? right, Func<T, T, bool> same)
    {
        int count = left?.Count ?? 0;
        if (count != (right?.Count ?? 0)) return false;
        for (int i = 0; i < count; i++)
        {
            if (!same(left![i], right![i])) return false;
        }

        return true;
    }

    private static bool SameMap<T>(SortedMap<T>? left, SortedMap<T>? right, Func<T, T, bool> same)
    {
        int count = left?.Count ?? 0;
        if (count != (right?.Count ?? 0)) return false;
        for (int i = 0; i < count; i++)
        {
            if (left![i].Key != right![i].Key || !same(left[i].Value, right[i].Value)) return false;
        }

        return true;
    }
}

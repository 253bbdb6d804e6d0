using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// Deep equality of records, used to detect no-op writes: list order matters and null differs from empty. All servers must agree on the
/// result, because it determines which writes advance an index.
/// </summary>
[Comparisons(typeof(Node), typeof(NodeService), typeof(HealthCheck), typeof(IngressListener), typeof(LinkedService))]
[Comparisons(typeof(IConfigEntry), typeof(CompiledDiscoveryChain))]
internal static partial class RecordEquality
{
    /// <summary>Compares a stored service with its replacement. As in Consul, the socket path is ignored.</summary>
    public static bool SameStored(NodeService left, NodeService right) =>
        Same(left.SocketPath == right.SocketPath ? left : left with { SocketPath = right.SocketPath }, right);

    public static bool Same(IReadOnlyList<IngressListener>? left, IReadOnlyList<IngressListener>? right) => SameList(left, right, Same);

    public static bool Same(IReadOnlyList<LinkedService>? left, IReadOnlyList<LinkedService>? right) => SameList(left, right, Same);

    private static bool Same(GoTime? left, GoTime? right) => left == right;

    private static bool Same(FreeMap? left, FreeMap? right) => FreeMap.Same(left, right);

    private static bool SameList<T>(IReadOnlyList<T>? left, IReadOnlyList<T>? right, Func<T, T, bool> same)
    {
        if (ReferenceEquals(left, right)) return true;
        if (left is null || right is null || left.Count != right.Count) return false;
        for (int i = 0; i < left.Count; i++)
        {
            if (!same(left[i], right[i])) return false;
        }

        return true;
    }

    private static bool SameMap<T>(SortedMap<T>? left, SortedMap<T>? right, Func<T, T, bool> same)
    {
        if (ReferenceEquals(left, right)) return true;
        if (left is null || right is null || left.Count != right.Count) return false;
        for (int i = 0; i < left.Count; i++)
        {
            if (left[i].Key != right[i].Key || !same(left[i].Value, right[i].Value)) return false;
        }

        return true;
    }
}

using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Estimates whether a read is cheap, within a few microseconds regardless of the state's size.</summary>
public sealed partial class ClusterState
{
    /// <summary>The row limit for a cheap read; a longer list takes a millisecond to build.</summary>
    public const int FewRowsMax = 500;

    /// <summary>Whether the total number of service instances is small.</summary>
    public bool HasFewInstances => Tables.Services.Count <= FewRowsMax;

    /// <summary>Whether the full list for <see cref="Services"/> is already cached.</summary>
    public bool HasListedServices => _lists.HasDirectory(Tables);

    public bool HasFewInstancesOf(string service)
    {
        if (HasFewInstances) return true;
        IndexRow? row = Row(IndexNames.ServicePrefix, service);
        if ((row?.Health?.Count ?? row?.Instances?.Count) is { } count) return count <= FewRowsMax;
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        return HasAtMost(Tables.ServicesByName, scope.Span, FewRowsMax);
    }

    /// <summary>Returns whether few keys have the prefix. Also checks tombstones, because a list's index is computed from them.</summary>
    public bool HasFewKeys(ReadOnlySpan<byte> prefix) =>
        HasAtMostKeys(prefix, FewRowsMax) && HasAtMost(Tables.Tombstones, prefix, FewRowsMax);

    private bool HasAtMostKeys(ReadOnlySpan<byte> prefix, int most) =>
        Tables.Kv.Count <= most || Tables.Kv.WithPrefix(prefix).CountRest(most + 1) <= most;

    private static bool HasAtMost<T>(ByteMap<T> table, ReadOnlySpan<byte> prefix, int most)
    {
        if (table.Count <= most) return true;
        foreach (ByteMapEntry<T> _ in table.WithPrefix(prefix))
        {
            if (most-- == 0) return false;
        }

        return true;
    }
}

using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Whether a read will be short, told in a few microseconds however large the state is.</summary>
public sealed partial class ClusterState
{
    /// <summary>A list of more rows takes a millisecond to make.</summary>
    public const int FewRowsMax = 500;

    /// <summary>Of all services together.</summary>
    public bool HasFewInstances => Tables.Services.Count <= FewRowsMax;

    /// <summary>Whether <see cref="Services"/> has its list of all at hand.</summary>
    public bool HasListedServices => _lists.HasServices;

    public bool HasFewInstancesOf(string service)
    {
        if (HasFewInstances) return true;
        IndexRow? row = Row(IndexNames.ServicePrefix, service);
        if ((row?.Health?.Count ?? row?.Instances?.Count) is { } count) return count <= FewRowsMax;
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        return HasAtMost(Tables.ServicesByName, scope.Span, FewRowsMax);
    }

    /// <summary>Deleted ones count too: the index of a list comes from them.</summary>
    public bool HasFewKeys(ReadOnlySpan<byte> prefix) =>
        HasAtMost(Tables.Kv, prefix, FewRowsMax) && HasAtMost(Tables.Tombstones, prefix, FewRowsMax);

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

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of the key-value store.</summary>
public sealed partial class ClusterState
{
    /// <inheritdoc cref="KvTable.Bytes"/>
    public long KvBytes => Tables.Kv.Bytes;

    /// <summary>
    /// Returns an entry, or null. Does not allocate without a watch set. The index for a missing key is <see cref="KvTableIndex"/>.
    /// </summary>
    public KvRow? KvGet(ReadOnlySpan<byte> key, WatchSet? watches)
    {
        watches?.AddKey(WatchTable.Kv, key);
        return Tables.Kv.Get(key);
    }

    /// <summary>Returns the entries with a prefix, in byte order of their keys.</summary>
    public QueryResult<IReadOnlyList<KvRow>> KvList(ReadOnlySpan<byte> prefix, WatchSet? watches)
    {
        var entries = new List<KvRow>(Tables.Kv.WithPrefix(prefix).CountRest());
        ulong latest = 0;
        foreach (KvRow entry in KvWalk(prefix, watches))
        {
            entries.Add(entry);
            latest = Math.Max(latest, entry.ModifyIndex);
        }

        return new QueryResult<IReadOnlyList<KvRow>>(KvListIndex(prefix, latest), KvRow.Detach(entries));
    }

    /// <summary>Enumerates the entries of <see cref="KvList"/> without copying them. Does not allocate without a watch set.</summary>
    public KvRange KvWalk(ReadOnlySpan<byte> prefix, WatchSet? watches)
    {
        watches?.AddPrefix(WatchTable.Kv, prefix);
        return Tables.Kv.WithPrefix(prefix);
    }

    /// <summary>Enumerates the entries with a prefix, starting at <paramref name="start"/>, which must have the prefix.</summary>
    public KvRange KvWalkFrom(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start) => Tables.Kv.WithPrefix(prefix, start);

    /// <summary>
    /// Returns <see cref="KvPrefixIndex(ReadOnlySpan{byte})"/> if at most <c>most</c> entries match. Otherwise returns the table index,
    /// which is never lower, so blocking queries miss no change.
    /// </summary>
    public ulong KvPrefixIndex(ReadOnlySpan<byte> prefix, int most) =>
        HasAtMostKeys(prefix, most) ? KvPrefixIndex(prefix) : KvTableIndex;

    /// <summary>Returns the index for a prefix listing: the latest change under the prefix, including deletions.</summary>
    public ulong KvPrefixIndex(ReadOnlySpan<byte> prefix)
    {
        if (prefix.IsEmpty) return KvTableIndex;
        ulong latest = 0;
        foreach (KvRow entry in KvWalk(prefix, watches: null)) latest = Math.Max(latest, entry.ModifyIndex);
        return KvListIndex(prefix, latest);
    }

    /// <summary>Returns <see cref="KvPrefixIndex(ReadOnlySpan{byte})"/> for a caller that has already walked the entries.</summary>
    /// <param name="latest">The highest modify index of all entries with the prefix; 0 if there are none.</param>
    public ulong KvListIndex(ReadOnlySpan<byte> prefix, ulong latest)
    {
        if (prefix.IsEmpty) return KvTableIndex;
        ulong index = latest;
        foreach (ByteMapEntry<ulong> entry in Tables.Tombstones.WithPrefix(prefix)) index = Math.Max(index, entry.Value);
        if (latest > 0) return index;
        // The deletion of a parent tree leaves its tombstone outside the prefix. Any key that exists was written after that.
        for (int length = 1; length < prefix.Length && Tables.Tombstones.Count > 0; length++)
            index = Math.Max(index, Tables.Tombstones.Get(prefix[..length]));
        return index == 0 ? KvTableIndex : Math.Max(index, RemovalIndexes.Find(Tables, RemovalScope.Keys, ""));
    }
}

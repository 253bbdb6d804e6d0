using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads for expiring keys. <see cref="KvDeadlines"/> explains the TTL clock.</summary>
public sealed partial class ClusterState
{
    /// <summary>The number of keys that have a TTL.</summary>
    public int KvTtlCount => Tables.Generic.Get(KvDeadlines.Queue).Count;

    /// <summary>The TTL clock, in nanoseconds.</summary>
    public long KvTtlClock => Tables.Generic.Get(KvDeadlines.Clock).Get([]);

    /// <summary>The earliest deadline among the keys whose TTL has been started; null if there is no such key.</summary>
    public long? KvFirstStartedDeadline
    {
        get
        {
            ByteMapRange<byte[]> started = KvDeadlines.FindStarted(Tables.Generic.Get(KvDeadlines.Queue).Root);
            return started.MoveNext() ? KvDeadlines.GetDeadline(started.Current.Key) : null;
        }
    }

    /// <summary>Returns the earliest deadline: 0 if a key's TTL has yet to be started, and null if no key has a TTL.</summary>
    /// <param name="watches">Is notified of each write with a TTL.</param>
    public long? KvNextDeadline(WatchSet? watches)
    {
        watches?.AddPrefix(WatchTable.Generic, KvDeadlines.Queue.GetTopic([]));
        ByteMapRange<byte[]> queue = Tables.Generic.Get(KvDeadlines.Queue).All();
        return queue.MoveNext() ? KvDeadlines.GetDeadline(queue.Current.Key) : null;
    }

    /// <summary>Returns the indexes of the tombstones up to <paramref name="last"/>, in ascending order.</summary>
    public List<ulong> TombstoneIndexes(ulong last)
    {
        var indexes = new List<ulong>();
        foreach (ByteMapEntry<ulong> tombstone in Tables.Tombstones.All())
        {
            if (tombstone.Value <= last) indexes.Add(tombstone.Value);
        }

        indexes.Sort();
        return indexes;
    }
}

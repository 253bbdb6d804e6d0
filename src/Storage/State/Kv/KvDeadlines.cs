using System.Buffers.Binary;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Tracks when keys with a TTL are due, and applies the commands that expire them.</summary>
/// <remarks>
/// Deadlines refer to the TTL clock, a replicated counter that each leader advances by the time that has passed on its monotonic clock. The
/// counter never runs ahead of real time, so no key expires early, whatever the servers' wall clocks show. A write only queues its key,
/// and the leader's next command sets the deadline. That command names no keys, so it cannot delete a key that was renewed before it.
/// </remarks>
internal static class KvDeadlines
{
    /// <summary>The deadline of a key whose TTL has not been started.</summary>
    private const long Unstarted = 0;

    private static readonly SnapshotRecord<KvDeadline> s_record =
        new(CommandType.KvExpiry, "key expiry records", KvDeadlineCodec.Write, KvDeadlineCodec.Read, Restore);

    /// <summary>Every key with a TTL, ordered by its deadline.</summary>
    public static readonly DerivedTable<byte[]> Queue = new();

    /// <summary>The deadlines of the keys whose TTL has been started.</summary>
    public static readonly SavedTable<long> ByKey = new(
        s_record, ("key deadline", "key deadlines"),
        static (writer, key, deadline) => KvDeadlineCodec.Write(writer, new KvDeadline { Key = key.ToArray(), Nanoseconds = deadline }));

    /// <summary>The TTL clock, in a row with an empty key. The row exists only while a key has a deadline.</summary>
    public static readonly SavedTable<long> Clock = new(
        s_record, ("TTL clock", "TTL clocks"),
        static (writer, _, clock) => KvDeadlineCodec.Write(writer, new KvDeadline { Nanoseconds = clock }));

    public static readonly RaftCommand<KvExpiryRequest> Command =
        new(CommandType.KvExpiry, KvExpiryRequestCodec.Write, KvExpiryRequestCodec.Read, Apply);

    /// <summary>Queues a key that was written with a TTL.</summary>
    public static void Add(StateEdit edit, byte[] key) => edit.Set(Queue, QueueKey(Unstarted, key), key);

    /// <summary>Forgets a key that had a TTL.</summary>
    public static void Remove(StateEdit edit, byte[] key)
    {
        ByteMapEdit<long> deadlines = edit.Rows(ByKey);
        edit.Rows(Queue).Remove(QueueKey(deadlines.Get(key), key));
        if (deadlines.Remove(key) && deadlines.Count == 0) edit.Rows(Clock).Remove([]);
    }

    /// <summary>Restores a record from a snapshot, in which the keys come first.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Restore(StateEdit edit, KvDeadline record)
    {
        if (record.Key is not { Length: > 0 } key) edit.Rows(Clock).Set([], record.Nanoseconds);
        else if (edit.Kv.Get(key) is { Expiry: not null } entry) SetDeadline(edit, entry.Key, record.Nanoseconds);
        else return "a deadline belongs to no key with a TTL";
        return null;
    }

    public static long GetDeadline(ReadOnlySpan<byte> queueKey) => BinaryPrimitives.ReadInt64BigEndian(queueKey);

    /// <summary>Returns the rows of <see cref="Queue"/> that have a deadline.</summary>
    public static ByteMapRange<byte[]> FindStarted(ByteMapNode? queue) => new(queue, [], QueueKey(Unstarted + 1, []));

    private static KvExpiryResult? Apply(StateEdit edit, ulong index, KvExpiryRequest request)
    {
        if (edit.Get(Clock, []) != request.From) return null;
        var result = new KvExpiryResult(StartTtls(edit, request), Expire(edit, index, request));
        if (edit.Rows(ByKey).Count > 0) edit.Rows(Clock).Set([], request.Now);
        return result;
    }

    private static int StartTtls(StateEdit edit, KvExpiryRequest request)
    {
        var written = new List<DirEntry>();
        foreach (ByteMapEntry<byte[]> row in edit.Rows(Queue).WithPrefix(QueueKey(Unstarted, [])))
        {
            if (written.Count >= request.Limit) break;
            DirEntry entry = edit.Kv.Get(row.Value)!;
            if (entry.ModifyIndex <= request.WriteIndex) written.Add(entry);
        }

        foreach (DirEntry entry in written) SetDeadline(edit, entry.Key, request.Now + entry.Expiry!.TtlNs);
        return written.Count;
    }

    private static int Expire(StateEdit edit, ulong index, KvExpiryRequest request)
    {
        var due = new List<byte[]>();
        foreach (ByteMapEntry<byte[]> row in FindStarted(edit.Rows(Queue).Root))
        {
            if (due.Count >= request.Limit || GetDeadline(row.Key) > request.Now) break;
            due.Add(row.Value);
        }

        foreach (byte[] key in due) KvWriter.Delete(edit, index, key);
        return due.Count;
    }

    private static void SetDeadline(StateEdit edit, byte[] key, long deadline)
    {
        ByteMapEdit<byte[]> queue = edit.Rows(Queue);
        queue.Remove(QueueKey(Unstarted, key));
        queue.Set(QueueKey(deadline, key), key);
        edit.Rows(ByKey).Set(key, deadline);
    }

    private static byte[] QueueKey(long deadline, ReadOnlySpan<byte> key)
    {
        byte[] row = new byte[sizeof(long) + key.Length];
        BinaryPrimitives.WriteInt64BigEndian(row, deadline);
        key.CopyTo(row.AsSpan(sizeof(long)));
        return row;
    }
}

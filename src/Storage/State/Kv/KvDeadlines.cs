using System.Buffers.Binary;
using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Tracks when keys with a TTL are due, and applies the commands that refresh and expire them.</summary>
/// <remarks>
/// Deadlines refer to the TTL clock, a replicated counter that each leader advances by the time that has passed on its monotonic clock. The
/// counter never runs ahead of real time, so no key expires early, whatever the servers' wall clocks show. A write only queues its key,
/// and the leader's next command sets the deadline. That command names no keys, so it cannot delete a key that was renewed before it.
/// A refresh queues its key in the same way, but changes no index and notifies no watch on the key.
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

    /// <summary>The index of the last refresh of each key whose TTL has not been started since.</summary>
    public static readonly SavedTable<ulong> Refreshes = new(
        s_record, ("TTL refresh", "TTL refreshes"),
        static (writer, key, index) => KvDeadlineCodec.Write(writer, new KvDeadline { Key = key.ToArray(), RefreshIndex = index }));

    public static readonly RaftCommand<KvExpiryRequest> Command =
        new(CommandType.KvExpiry, KvExpiryRequestCodec.Write, KvExpiryRequestCodec.Read, Apply);

    public static readonly RaftCommand<KvRefreshRequest> RefreshCommand =
        new(CommandType.KvRefresh, KvRefreshRequestCodec.Write, KvRefreshRequestCodec.Read, Refresh);

    /// <summary>Queues a key that was written with a TTL.</summary>
    public static void Add(StateEdit edit, byte[] key) => edit.Set(Queue, QueueKey(Unstarted, key), key);

    /// <summary>Forgets a key that had a TTL.</summary>
    public static void Remove(StateEdit edit, byte[] key)
    {
        ByteMapEdit<long> deadlines = edit.Rows(ByKey);
        edit.Rows(Queue).Remove(QueueKey(deadlines.Get(key), key));
        edit.Rows(Refreshes).Remove(key);
        if (deadlines.Remove(key) && deadlines.Count == 0) edit.Rows(Clock).Remove([]);
    }

    /// <summary>Restores a record from a snapshot, in which the keys come first.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Restore(StateEdit edit, KvDeadline record)
    {
        if (record.Key is not { Length: > 0 } key) edit.Rows(Clock).Set([], record.Nanoseconds);
        else if (edit.Kv.Get(key) is not { Expiry: not null }) return "a deadline belongs to no key with a TTL";
        else if (record.RefreshIndex > 0) edit.Rows(Refreshes).Set(key, record.RefreshIndex);
        else SetDeadline(edit, key, record.Nanoseconds);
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

    private static ApplyError? Refresh(StateEdit edit, ulong index, KvRefreshRequest request)
    {
        if (edit.Kv.Get(request.Key)?.ToEntry() is not { } entry) return new ApplyError(KvRefreshErrors.Missing(request.Key));
        if (request.Cas > 0 && request.Cas != entry.ModifyIndex)
            return new ApplyError(KvRefreshErrors.Changed(entry.Key, entry.ModifyIndex, request.Cas));
        if (entry.Expiry is not { } expiry) return new ApplyError(KvRefreshErrors.NoTtl(entry.Key));
        long expiresAt = request.UnixMilliseconds + (expiry.TtlNs / GoDuration.Millisecond);
        edit.Kv.Set(entry.With(expiry with { UnixMilliseconds = expiresAt }));
        Remove(edit, entry.Key);
        Add(edit, entry.Key);
        edit.Rows(Refreshes).Set(entry.Key, index);
        return null;
    }

    private static int StartTtls(StateEdit edit, KvExpiryRequest request)
    {
        var written = new List<DirEntry>();
        foreach (ByteMapEntry<byte[]> row in edit.Rows(Queue).WithPrefix(QueueKey(Unstarted, [])))
        {
            if (written.Count >= request.Limit) break;
            DirEntry entry = edit.Kv.Get(row.Value)!.Value.ToEntry();
            if (Math.Max(entry.ModifyIndex, edit.Get(Refreshes, entry.Key)) <= request.WriteIndex) written.Add(entry);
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
        edit.Rows(Refreshes).Remove(key);
    }

    private static byte[] QueueKey(long deadline, ReadOnlySpan<byte> key)
    {
        byte[] row = new byte[sizeof(long) + key.Length];
        BinaryPrimitives.WriteInt64BigEndian(row, deadline);
        key.CopyTo(row.AsSpan(sizeof(long)));
        return row;
    }
}

using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Writes to the KV store; shared by commands, transactions and session invalidation.</summary>
internal static class KvWriter
{
    public const string MissingSession = "missing session";

    /// <summary>Stores the value, flags and TTL. Preserves the lock holder and takes the lock index from the request.</summary>
    /// <returns>The stored entry; the existing one if nothing changed.</returns>
    public static DirEntry Set(StateEdit edit, ulong index, in DirEntryView request)
    {
        DirEntry? existing = edit.Kv.Get(request.Key);
        return Store(edit, index, request, existing, existing?.Session ?? "", request.LockIndex);
    }

    /// <summary>
    /// Performs a check-and-set: request index 0 requires that the key does not exist, any other index must match its modify index.
    /// </summary>
    /// <returns>The entry, or null when the condition does not hold.</returns>
    public static DirEntry? SetIfUnchanged(StateEdit edit, ulong index, in DirEntryView request)
    {
        DirEntry? existing = edit.Kv.Get(request.Key);
        if ((existing?.ModifyIndex ?? 0) != request.ModifyIndex) return null;
        return Store(edit, index, request, existing, existing?.Session ?? "", request.LockIndex);
    }

    /// <returns>The entry; null without an error when another session holds the key.</returns>
    public static (DirEntry? Entry, string? Error) Lock(StateEdit edit, ulong index, in DirEntryView request)
    {
        if (request.Session.Length == 0) return (null, MissingSession);
        if (UuidText.Check(request.Session) is { } malformed) return (null, $"failed session lookup: index error: {malformed}");
        if (SessionWriter.Find(edit, request.Session) is null) return (null, $"invalid session {GoText.Quote(request.Session)}");
        DirEntry? existing = edit.Kv.Get(request.Key);
        ulong lockIndex = 1;
        if (existing is not null)
        {
            if (existing.Session.Length > 0 && existing.Session != request.Session) return (null, null);
            lockIndex = existing.LockIndex + (existing.Session.Length == 0 ? 1UL : 0);
        }

        return (Store(edit, index, request, existing, request.Session, lockIndex), null);
    }

    /// <returns>The entry; null without an error when the session does not hold the key.</returns>
    public static (DirEntry? Entry, string? Error) Unlock(StateEdit edit, ulong index, in DirEntryView request)
    {
        if (request.Session.Length == 0) return (null, MissingSession);
        DirEntry? existing = edit.Kv.Get(request.Key);
        if (existing is null || existing.Session != request.Session) return (null, null);
        return (Store(edit, index, request, existing, "", existing.LockIndex), null);
    }

    /// <summary>Removes a key and leaves a tombstone.</summary>
    public static void Delete(StateEdit edit, ulong index, ReadOnlySpan<byte> key)
    {
        DirEntry? existing = edit.Kv.Get(key);
        if (existing is null) return;
        edit.Kv.Remove(key);
        Unlink(edit, existing);
        edit.Tombstones.Set(existing.Key, index);
        edit.SetIndex(IndexNames.Tombstones, index);
        edit.KvIndex = index;
        edit.Changes.Add(WatchTable.Kv, existing.Key);
        edit.KvChanges.Add(new KvChange(index, existing, After: null));
    }

    /// <returns>True if the key was deleted or did not exist; false if its modify index does not match.</returns>
    public static bool DeleteIfUnchanged(StateEdit edit, ulong index, in DirEntryView request)
    {
        DirEntry? existing = edit.Kv.Get(request.Key);
        if (existing is null) return true;
        if (existing.ModifyIndex != request.ModifyIndex) return false;
        Delete(edit, index, request.Key);
        return true;
    }

    /// <summary>Deletes all keys with a prefix and leaves one tombstone for the prefix, unless the prefix is empty.</summary>
    public static void DeleteTree(StateEdit edit, ulong index, ReadOnlySpan<byte> prefix)
    {
        foreach (ByteMapEntry<DirEntry> entry in edit.Kv.WithPrefix(prefix))
        {
            Unlink(edit, entry.Value);
            edit.KvChanges.Add(new KvChange(index, entry.Value, After: null));
        }

        if (edit.Kv.RemovePrefix(prefix) == 0) return;
        byte[] range = prefix.ToArray();
        if (range.Length > 0)
        {
            edit.Tombstones.Set(range, index);
            edit.SetIndex(IndexNames.Tombstones, index);
        }
        else
        {
            RemovalIndexes.Record(edit, RemovalScope.Keys, "");
        }

        edit.KvIndex = index;
        edit.Changes.AddRange(WatchTable.Kv, range);
    }

    /// <summary>Releases a session's lock on a key, leaving the rest of the entry and its deadline unchanged.</summary>
    public static void Release(StateEdit edit, ulong index, DirEntry held)
    {
        DirEntryView view = DirEntryView.From(held);
        Replace(edit, index, view, held, "", held.LockIndex);
    }

    /// <summary>Restores an entry from a snapshot, unmodified.</summary>
    public static void Restore(StateEdit edit, DirEntry entry)
    {
        edit.Kv.Set(entry.Key, entry);
        MoveLock(edit, entry.Key, "", entry.Session);
        if (entry.Expiry is not null) KvDeadlines.Add(edit, entry.Key);
        edit.RaiseIndex(IndexNames.Kvs, entry.ModifyIndex);
    }

    /// <summary>Stores a client's write, unless it changes nothing. A write with a TTL is always a change, because it renews.</summary>
    private static DirEntry Store(
        StateEdit edit, ulong index, in DirEntryView request, DirEntry? existing, string session, ulong lockIndex)
    {
        if (existing is { Expiry: null } && request.Expiry is null && existing.LockIndex == lockIndex && existing.Flags == request.Flags
            && existing.Session == session && existing.Value.AsSpan().SequenceEqual(request.Value)) return existing;
        DirEntry stored = Replace(edit, index, request, existing, session, lockIndex);
        if (existing?.Expiry is not null) KvDeadlines.Remove(edit, stored.Key);
        if (request.Expiry is not null) KvDeadlines.Add(edit, stored.Key);
        return stored;
    }

    private static DirEntry Replace(
        StateEdit edit, ulong index, in DirEntryView request, DirEntry? existing, string session, ulong lockIndex)
    {
        // Reusing the existing entry's key would cost the GC a cache miss; a copy is adjacent to the new entry.
        byte[] key = request.Key.ToArray();
        DirEntry stored = new DirEntry
        {
            Key = key,
            Value = request.Value.IsEmpty ? null : request.Value.ToArray(),
            Flags = request.Flags,
            LockIndex = lockIndex,
            Session = session,
            CreateIndex = existing?.CreateIndex ?? index,
            ModifyIndex = index,
        }.With(request.Expiry);
        edit.Kv.Set(key, stored);
        MoveLock(edit, key, existing?.Session ?? "", session);
        edit.KvIndex = index;
        edit.Changes.Add(WatchTable.Kv, key);
        edit.KvChanges.Add(new KvChange(index, existing, stored));
        return stored;
    }

    /// <summary>Removes a deleted entry from the tables of locks and deadlines.</summary>
    private static void Unlink(StateEdit edit, DirEntry entry)
    {
        MoveLock(edit, entry.Key, entry.Session, "");
        if (entry.Expiry is not null) KvDeadlines.Remove(edit, entry.Key);
    }

    private static void MoveLock(StateEdit edit, byte[] key, string from, string to)
    {
        if (from == to) return;
        var lockKey = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        if (from.Length > 0)
        {
            AddLockKey(ref lockKey, from, key);
            edit.KvBySession.Remove(lockKey.Span);
        }

        if (to.Length == 0) return;
        lockKey.Clear();
        AddLockKey(ref lockKey, to, key);
        edit.KvBySession.Set(lockKey.Span, key);
    }

    private static void AddLockKey(ref KeyBuilder lockKey, string session, byte[] key)
    {
        lockKey.AddUuid(session);
        lockKey.AddSeparator();
        lockKey.Add(key);
    }
}

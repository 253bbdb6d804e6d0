using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Writes to the KV store; shared by commands, transactions and session invalidation.</summary>
internal static class KvWriter
{
    public const string MissingSession = "missing session";

    /// <summary>
    /// A recursive delete of more keys than this does not detach their rows. They fill all their leaves except the first and the last, so
    /// copies would only double their memory.
    /// </summary>
    private const int DetachedRowsMax = 32;

    /// <summary>Stores the value, flags and TTL. Preserves the lock holder and takes the lock index from the request.</summary>
    /// <returns>The stored entry; the existing one if nothing changed.</returns>
    public static KvRow Set(StateEdit edit, ulong index, in DirEntryView request)
    {
        KvRow? existing = edit.Kv.Get(request.Key);
        return Store(edit, index, request, existing, existing?.Session ?? "", request.LockIndex);
    }

    /// <summary>
    /// Performs a check-and-set: request index 0 requires that the key does not exist, any other index must match its modify index.
    /// </summary>
    /// <returns>The entry, or null when the condition does not hold.</returns>
    public static KvRow? SetIfUnchanged(StateEdit edit, ulong index, in DirEntryView request)
    {
        KvRow? existing = edit.Kv.Get(request.Key);
        if ((existing?.ModifyIndex ?? 0) != request.ModifyIndex) return null;
        return Store(edit, index, request, existing, existing?.Session ?? "", request.LockIndex);
    }

    /// <returns>The entry; null without an error when another session holds the key.</returns>
    public static (KvRow? Entry, string? Error) Lock(StateEdit edit, ulong index, in DirEntryView request)
    {
        if (request.Session.Length == 0) return (null, MissingSession);
        if (UuidText.Check(request.Session) is { } malformed) return (null, $"failed session lookup: index error: {malformed}");
        if (SessionWriter.Find(edit, request.Session) is null) return (null, $"invalid session {GoText.Quote(request.Session)}");
        KvRow? existing = edit.Kv.Get(request.Key);
        ulong lockIndex = 1;
        if (existing is { } row)
        {
            if (row.Session.Length > 0 && row.Session != request.Session) return (null, null);
            lockIndex = row.LockIndex + (row.Session.Length == 0 ? 1UL : 0);
        }

        return (Store(edit, index, request, existing, request.Session, lockIndex), null);
    }

    /// <returns>The entry; null without an error when the session does not hold the key.</returns>
    public static (KvRow? Entry, string? Error) Unlock(StateEdit edit, ulong index, in DirEntryView request)
    {
        if (request.Session.Length == 0) return (null, MissingSession);
        if (edit.Kv.Get(request.Key) is not { } existing || existing.Session != request.Session) return (null, null);
        return (Store(edit, index, request, existing, "", existing.LockIndex), null);
    }

    /// <summary>Removes a key and leaves a tombstone.</summary>
    public static void Delete(StateEdit edit, ulong index, ReadOnlySpan<byte> key)
    {
        if (edit.Kv.Get(key) is not { } existing) return;
        edit.Kv.Remove(key);
        Unlink(edit, existing);
        TombstoneCommands.Set(edit, key, index);
        edit.SetIndex(IndexNames.Tombstones, index);
        edit.KvIndex = index;
        edit.Changes.Add(WatchTable.Kv, existing.GetKeyArray());
        edit.KvChanges.Add(new KvChange(index, existing.Detach(), After: null));
    }

    /// <returns>True if the key was deleted or did not exist; false if its modify index does not match.</returns>
    public static bool DeleteIfUnchanged(StateEdit edit, ulong index, in DirEntryView request)
    {
        if (edit.Kv.Get(request.Key) is not { } existing) return true;
        if (existing.ModifyIndex != request.ModifyIndex) return false;
        Delete(edit, index, request.Key);
        return true;
    }

    /// <summary>Deletes all keys with a prefix and leaves one tombstone for the prefix, unless the prefix is empty.</summary>
    public static void DeleteTree(StateEdit edit, ulong index, ReadOnlySpan<byte> prefix)
    {
        int count = edit.Kv.WithPrefix(prefix).CountRest();
        if (count == 0) return;
        // The changes of small keys need about as much memory as the keys, so those that neither the log nor a history retains are omitted.
        bool isLogged = count <= edit.KvLogCapacity;
        if (isLogged) edit.KvChanges.EnsureCapacity(edit.KvChanges.Count + count);
        else edit.KvPurgeIndex = index;
        ByteMap<KvHistoryRule> rules = edit.Rows(KvHistoryTables.Rules).Freeze();
        foreach (KvRow row in edit.Kv.WithPrefix(prefix))
        {
            Unlink(edit, row);
            if (!isLogged && KvHistoryTables.FindRule(rules.All(), row.Key) is null) continue;
            edit.KvChanges.Add(new KvChange(index, count <= DetachedRowsMax ? row.Detach() : row, After: null));
        }

        edit.Kv.RemovePrefix(prefix);
        byte[] range = prefix.ToArray();
        if (range.Length > 0)
        {
            TombstoneCommands.Set(edit, range, index);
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
    public static void Release(StateEdit edit, ulong index, KvRow held)
    {
        DirEntryView view = DirEntryView.From(held);
        Replace(edit, index, view, held, "", held.LockIndex);
    }

    /// <summary>Restores an entry from a snapshot, unmodified.</summary>
    public static void Restore(StateEdit edit, DirEntry entry)
    {
        edit.Kv.Set(entry);
        LinkRestored(edit, DirEntryView.From(entry));
    }

    /// <summary>Adds an entry from a snapshot to the tables of locks and deadlines, and to the table's index.</summary>
    public static void LinkRestored(StateEdit edit, in DirEntryView entry)
    {
        if (entry.Session.Length > 0) MoveLock(edit, entry.Key.ToArray(), "", entry.Session);
        if (entry.Expiry is not null) KvDeadlines.Add(edit, entry.Key.ToArray());
        edit.RaiseIndex(IndexNames.Kvs, entry.ModifyIndex);
    }

    /// <summary>Stores a client's write, unless it changes nothing. A write with a TTL is always a change, because it renews.</summary>
    private static KvRow Store(
        StateEdit edit, ulong index, in DirEntryView request, KvRow? existing, string session, ulong lockIndex)
    {
        if (existing is { Expiry: null } row && request.Expiry is null && row.LockIndex == lockIndex && row.Flags == request.Flags
            && row.Session == session && row.Value.SequenceEqual(request.Value)) return row;
        DirEntry stored = Replace(edit, index, request, existing, session, lockIndex);
        if (existing?.Expiry is not null) KvDeadlines.Remove(edit, stored.Key);
        if (request.Expiry is not null) KvDeadlines.Add(edit, stored.Key);
        return stored;
    }

    private static DirEntry Replace(
        StateEdit edit, ulong index, in DirEntryView request, KvRow? existing, string session, ulong lockIndex)
    {
        // The change log retains this object even if the table packs a copy.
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
        edit.Kv.Set(stored);
        MoveLock(edit, key, existing?.Session ?? "", session);
        edit.KvIndex = index;
        edit.Changes.Add(WatchTable.Kv, key);
        edit.KvChanges.Add(new KvChange(index, existing?.Detach(), stored));
        return stored;
    }

    /// <summary>Removes a deleted entry from the tables of locks and deadlines.</summary>
    private static void Unlink(StateEdit edit, KvRow row)
    {
        if (row.Session.Length > 0) MoveLock(edit, row.GetKeyArray(), row.Session, "");
        if (row.Expiry is not null) KvDeadlines.Remove(edit, row.GetKeyArray());
    }

    private static void MoveLock(StateEdit edit, byte[] key, string from, string to)
    {
        if (from == to) return;
        if (from.Length == 0 || to.Length == 0) CountLock(edit, key, to.Length > 0 ? 1 : -1);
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

    private static void CountLock(StateEdit edit, ReadOnlySpan<byte> key, int change)
    {
        int slash = key.LastIndexOf((byte)'/');
        if (slash <= 0) return;
        ReadOnlySpan<byte> folder = key[..(slash + 1)];
        int count = edit.KvLockFolders.Get(folder) + change;
        if (count > 0) edit.KvLockFolders.Set(folder, count);
        else edit.KvLockFolders.Remove(folder);
    }

    private static void AddLockKey(ref KeyBuilder lockKey, string session, byte[] key)
    {
        lockKey.AddUuid(session);
        lockKey.AddSeparator();
        lockKey.Add(key);
    }
}

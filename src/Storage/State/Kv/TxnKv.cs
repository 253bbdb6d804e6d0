using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Key-value operations in transactions.</summary>
internal static class TxnKv
{
    /// <returns>The error that fails the transaction, or null.</returns>
    public static string? Apply(StateEdit edit, ulong index, TxnKvOp op, List<TxnResult> results)
    {
        DirEntryView request = DirEntryView.From(op.DirEnt);
        switch (op.Verb)
        {
            case KvsOp.Set:
                return Written(KvWriter.Set(edit, index, request), results);
            case KvsOp.Delete:
                KvWriter.Delete(edit, index, request.Key);
                return null;
            case KvsOp.DeleteTree:
                KvWriter.DeleteTree(edit, index, request.Key);
                return null;
            case KvsOp.DeleteCas:
                return KvWriter.DeleteIfUnchanged(edit, index, request)
                    ? null : $"failed to delete key {GoText.Quote(request.Key)}, index is stale";
            case KvsOp.Cas:
                return KvWriter.SetIfUnchanged(edit, index, request) is { } set
                    ? Written(set, results) : $"failed to set key {GoText.Quote(request.Key)}, index is stale";
            case KvsOp.Lock:
                (KvRow? locked, string? lockError) = KvWriter.Lock(edit, index, request);
                if (locked is { } lockedRow) return Written(lockedRow, results);
                return lockError ?? $"failed to lock key {GoText.Quote(request.Key)}, lock is already held";
            case KvsOp.Unlock:
                (KvRow? unlocked, string? unlockError) = KvWriter.Unlock(edit, index, request);
                if (unlocked is { } unlockedRow) return Written(unlockedRow, results);
                return unlockError ?? $"failed to unlock key {GoText.Quote(request.Key)}, lock isn't held, or is held by another session";
            default:
                return Read(edit, op, results);
        }
    }

    public static string FormatUnknownVerb(string verb) => $"unknown KV verb {GoText.Quote(verb)}";

    private static string? Read(StateEdit edit, TxnKvOp op, List<TxnResult> results)
    {
        DirEntry requested = op.DirEnt;
        if (op.Verb == KvsOp.GetTree)
        {
            foreach (KvRow row in edit.Kv.WithPrefix(requested.Key)) results.Add(new TxnResult { Kv = row.ToEntry() });
            return null;
        }

        DirEntry? found = edit.Kv.Get(requested.Key)?.ToEntry();
        switch (op.Verb)
        {
            case KvsOp.Get:
                if (found is null) return $"key {GoText.Quote(requested.Key)} doesn't exist";
                results.Add(new TxnResult { Kv = found });
                return null;
            case KvsOp.GetOrEmpty:
                results.Add(new TxnResult { Kv = found ?? new DirEntry { Key = requested.Key } });
                return null;
            case KvsOp.CheckSession:
                if (found is null) return $"failed to check session, key {GoText.Quote(requested.Key)} doesn't exist";
                return found.Session == requested.Session
                    ? Written(found, results)
                    : $"failed session check for key {GoText.Quote(requested.Key)}, "
                        + $"current session {GoText.Quote(found.Session)} != {GoText.Quote(requested.Session)}";
            case KvsOp.CheckIndex:
                if (found is null) return $"failed to check index, key {GoText.Quote(requested.Key)} doesn't exist";
                return found.ModifyIndex == requested.ModifyIndex
                    ? Written(found, results)
                    : $"failed index check for key {GoText.Quote(requested.Key)}, "
                        + $"current modify index {found.ModifyIndex} != {requested.ModifyIndex}";
            case KvsOp.CheckNotExists:
                return found is null ? null : $"key {GoText.Quote(requested.Key)} exists";
            default:
                return FormatUnknownVerb(op.Verb);
        }
    }

    /// <summary>Adds an entry to the results without its value, which the client either supplied or did not request.</summary>
    private static string? Written(KvRow entry, List<TxnResult> results)
    {
        results.Add(new TxnResult
        {
            Kv = new DirEntry
            {
                Key = entry.GetKeyArray(),
                Flags = entry.Flags,
                LockIndex = entry.LockIndex,
                Session = entry.Session,
                CreateIndex = entry.CreateIndex,
                ModifyIndex = entry.ModifyIndex,
            }.With(entry.Expiry),
        });
        return null;
    }
}

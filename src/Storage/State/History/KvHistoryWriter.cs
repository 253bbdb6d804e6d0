using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Adds and prunes the records of one rule during one command. <see cref="Save"/> stores the rule with its new totals.</summary>
/// <remarks>
/// Reads can tell what is missing, because records are removed in only two ways. Pruning by age or size removes the rule's oldest record
/// and raises <see cref="KvHistoryRule.OldestIndex"/>. Pruning by count removes a key's oldest record but never its last one, and the next
/// record still names the removed change in <see cref="KvHistoryRecord.PreviousIndex"/>.
/// From <see cref="KvHistoryTables.RenewalLevel"/> on, the record of a TTL renewal is merged into the key's next record, which loses no
/// value. A purge leaves only a key's last record, and marks it.
/// </remarks>
internal sealed class KvHistoryWriter(StateEdit edit, byte[] prefix, KvHistoryRule rule)
{
    private int _addedVersions;
    private long _addedBytes;
    private KvHistoryRecord? _lastPruned;

    /// <summary>Records the changes of the command that was just applied.</summary>
    /// <param name="first">The position of the command's first change in <see cref="StateEdit.KvChanges"/>.</param>
    public static void Record(StateEdit edit, ulong index, int first)
    {
        if (first == edit.KvChanges.Count || edit.Rows(KvHistoryTables.Rules) is not { Count: > 0 } rules) return;
        foreach (ByteMapEntry<KvHistoryRule> row in rules.Freeze().All())
        {
            KvHistoryWriter? writer = null;
            for (int i = first; i < edit.KvChanges.Count; i++)
            {
                KvChange change = edit.KvChanges[i];
                if (!change.Key.StartsWith(row.Key)) continue;
                (writer ??= new KvHistoryWriter(edit, row.Key.ToArray(), row.Value)).Append(change);
            }

            writer?.PruneBySize(index);
            writer?.Save();
        }
    }

    /// <summary>Restores a record from a snapshot, which lists the rules first, and then each key's records oldest first.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Restore(StateEdit edit, KvHistoryRecord record)
    {
        if (KvHistoryTables.FindRule(edit.Rows(KvHistoryTables.Rules).WithPrefix(default), record.Key) is not { } owner)
            return "a key version has no history rule";
        edit.Set(KvHistoryTables.ByIndex, KvHistoryTables.CreateRowKey(owner, record), record);
        edit.Set<KvHistoryRecord[]>(KvHistoryTables.ByKey, record.Key, [.. edit.Get(KvHistoryTables.ByKey, record.Key) ?? [], record]);
        return null;
    }

    /// <summary>Applies <see cref="KvHistoryRule.MaxVersions"/> to all keys.</summary>
    public void PruneByCount()
    {
        foreach (ByteMapEntry<KvHistoryRecord[]> row in edit.Rows(KvHistoryTables.ByKey).Freeze().WithPrefix(prefix))
        {
            if (row.Value.Length > rule.MaxVersions) Retain(row.Value, rule.MaxVersions);
        }
    }

    /// <summary>Applies <see cref="KvHistoryRule.MaxBytes"/>, except to the current command, so that any delete can be undone.</summary>
    public void PruneBySize(ulong index)
    {
        while (rule.Bytes + _addedBytes > rule.MaxBytes && FindOldest() is { } oldest && oldest.Index < index) RemoveOldest(oldest);
    }

    /// <summary>Applies <see cref="KvHistoryRule.MaxAgeNs"/> to at most <paramref name="limit"/> records.</summary>
    /// <returns>The number of removed records.</returns>
    public int PruneByAge(GoTime now, int limit)
    {
        int count = 0;
        for (; count < limit && FindOldest() is { } oldest && KvHistoryTables.IsExpired(rule, oldest, now); count++) RemoveOldest(oldest);
        return count;
    }

    /// <summary>Removes the previous values of a key.</summary>
    /// <returns>False if there were none.</returns>
    public bool Purge(byte[] key)
    {
        if (edit.Get(KvHistoryTables.ByKey, key) is not { } records || Array.TrueForAll(records, static record => record.Previous is null))
            return false;
        Retain(records, count: 0);
        KvHistoryRecord marker = records[^1] with { Previous = null, PreviousIndex = records[^1].Index };
        Remember(marker);
        Retain([marker], count: 1);
        return true;
    }

    public void Save() => edit.Set(KvHistoryTables.Rules, prefix, rule with
    {
        Versions = rule.Versions + _addedVersions,
        Bytes = rule.Bytes + _addedBytes,
        OldestIndex = Math.Max(rule.OldestIndex, _lastPruned?.Index ?? 0),
        OldestTime = _lastPruned is null ? rule.OldestTime : KvHistoryTables.SelectOldestTime(edit, _lastPruned.Time),
    });

    private void Append(KvChange change)
    {
        KvHistoryRecord[] records = edit.Get(KvHistoryTables.ByKey, change.Key) ?? [];
        ulong lastIndex = records.Length == 0 ? 0 : records[^1].Index;
        // A transaction may change a key several times, but its intermediate versions are never visible.
        if (lastIndex == change.Index) return;
        var record = new KvHistoryRecord
        {
            Key = change.GetKeyArray(),
            Index = change.Index,
            Previous = change.Before?.ToEntry(),
            PreviousIndex = change.Before?.ModifyIndex ?? lastIndex,
            // A command lacks its origin only if the leader proposed it before applying the first rule.
            Time = edit.Origin is { } origin
                ? GoTime.From(DateTimeOffset.FromUnixTimeMilliseconds(origin.UnixMilliseconds).UtcDateTime) : rule.ModifyTime,
            Accessor = edit.Origin?.Accessor ?? "",
        };
        bool mergesRenewals = change.Before?.Expiry is not null && SystemMetadataCommands.GetLevel(edit) >= KvHistoryTables.RenewalLevel;
        if (mergesRenewals && records is [.., var last] && KvHistoryTables.IsRenewal(last, change.Before))
        {
            record = record with { Previous = last.Previous, PreviousIndex = last.PreviousIndex };
            records = records[..^1];
            Forget(last);
        }

        Remember(record);
        bool isRenewal = mergesRenewals && KvHistoryTables.IsRenewal(record, edit.Kv.Get(change.Key));
        Retain([.. records, record], rule.MaxVersions + (isRenewal ? 1 : 0));
    }

    private void Remember(KvHistoryRecord record)
    {
        edit.Set(KvHistoryTables.ByIndex, KvHistoryTables.CreateRowKey(rule, record), record);
        _addedVersions++;
        _addedBytes += record.MeasureBytes();
    }

    private void Forget(KvHistoryRecord record)
    {
        edit.Remove(KvHistoryTables.ByIndex, KvHistoryTables.CreateRowKey(rule, record));
        _addedVersions--;
        _addedBytes -= record.MeasureBytes();
    }

    private KvHistoryRecord? FindOldest()
    {
        ByteMapRange<KvHistoryRecord> records = edit.Rows(KvHistoryTables.ByIndex).WithPrefix(KvHistoryTables.CreateScope(rule));
        return records.MoveNext() ? records.Current.Value : null;
    }

    private void RemoveOldest(KvHistoryRecord oldest)
    {
        KvHistoryRecord[] records = edit.Get(KvHistoryTables.ByKey, oldest.Key)!;
        Retain(records, records.Length - 1);
        _lastPruned = oldest;
    }

    /// <summary>Stores the newest <paramref name="count"/> records of a key, and removes the others.</summary>
    private void Retain(KvHistoryRecord[] records, int count)
    {
        int excess = Math.Max(records.Length - count, 0);
        foreach (KvHistoryRecord record in records.AsSpan(0, excess)) Forget(record);
        if (count == 0) edit.Remove(KvHistoryTables.ByKey, records[0].Key);
        else edit.Set(KvHistoryTables.ByKey, records[0].Key, excess == 0 ? records : records[excess..]);
    }
}

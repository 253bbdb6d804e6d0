using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The history of one key or prefix in one state. A past state is the current state with all later changes undone. The caller must reject
/// indexes that the state has not reached. Not thread safe.
/// </summary>
public sealed class KvHistoryView
{
    private readonly StateTables _tables;
    private readonly KvHistoryRule _rule;
    private readonly bool _recurse;
    private readonly List<KvHistoryRecord[]> _changed;
    private readonly List<KvRow> _current;

    private KvHistoryView(StateTables tables, KvHistoryRule rule, ReadOnlySpan<byte> key, bool recurse)
    {
        (_tables, _rule, _recurse) = (tables, rule, recurse);
        _changed = Select(tables.Generic.Get(KvHistoryTables.ByKey), key, recurse);
        _current = Select(tables.Kv, key, recurse);
        ulong index = Math.Max(Math.Max(rule.ModifyIndex, rule.OldestIndex), rule.Gaps is [.., var gap] ? gap.RestoreIndex : 0);
        foreach (KvHistoryRecord[] records in _changed) index = Math.Max(index, records[^1].Index);
        Index = index;
    }

    /// <summary>An index at which the keys had their current state: the query index, and the condition for a rollback.</summary>
    public ulong Index { get; }

    /// <summary>Removes the keys that the caller cannot read.</summary>
    /// <returns>Whether any key was removed.</returns>
    public bool Hide(Func<byte[], bool> isHidden) =>
        _changed.RemoveAll(records => isHidden(records[0].Key)) + _current.RemoveAll(row => isHidden(row.GetKeyArray())) > 0;

    /// <summary>Returns all known versions, including the current ones, newest first.</summary>
    public IEnumerable<KvVersion> ListVersions()
    {
        ByteMap<KvHistoryRecord[]> byKey = _tables.Generic.Get(KvHistoryTables.ByKey);
        IEnumerable<KvVersion> unchanged =
            _current.Where(row => byKey.Get(row.Key) is null).Select(static row => DescribeUnrecorded(row.ToEntry()));
        return _changed.SelectMany(DescribeChanges).Concat(unchanged)
            .OrderByDescending(static version => version.Index).ThenBy(static version => version.Key, StringComparer.Ordinal);
    }

    /// <summary>Reads the entries that existed after the command at <paramref name="index"/>, in byte order of their keys.</summary>
    /// <returns>Null on success, or the reason why the entries are unknown.</returns>
    public string? ReadAt(ulong index, out IReadOnlyList<KvRow> entries)
    {
        entries = [];
        if (FindChangesAfter(index, allowsPurged: false, out List<KvHistoryRecord> changes) is { } error) return error;
        List<KvRow> found = _current.FindAll(row => row.ModifyIndex <= index);
        found.AddRange(changes.Select(static change => change.Previous).OfType<DirEntry>().Select(static entry => new KvRow(entry)));
        found.Sort(static (left, right) => left.Key.SequenceCompareTo(right.Key));
        entries = KvRow.Detach(found);
        return null;
    }

    /// <summary>Finds the index of the state at a time, by the clocks of the leaders that made the changes.</summary>
    /// <param name="isDuration">Whether the time was counted back from <paramref name="now"/>.</param>
    /// <returns>Null on success, or the reason why the state is unknown.</returns>
    public string? FindIndexAt(GoTime time, GoTime now, bool isDuration, out ulong index)
    {
        index = 0;
        if (FindOldestTime() is not { } oldest) return KvHistoryErrors.Incomplete("the time of the oldest index is unknown; use an index");
        KvTimeBoundary boundary = KvTimeBoundary.Find(_tables, _rule, time, now);
        bool isOldestTimeWrong = KvTimeBoundary.IsAhead(oldest, now) && boundary.LastBefore > 0;
        if (time.IsBefore(oldest) && !isOldestTimeWrong) return KvHistoryErrors.Incomplete($"the oldest time is {oldest}");
        // If the clock is behind now, a duration that spans its step reaches back too far.
        if (isDuration && boundary.LastFuture > boundary.LastBefore)
            return KvHistoryErrors.Incomplete("a clock was set back within that duration; use an index");
        // Changes that were pruned by count have no time. Choosing the last known change makes a read fail if one of them may be later.
        ulong last = _changed.SelectMany(static records => records).Select(static record => record.Index)
            .Where(changed => changed < boundary.FirstAfter).DefaultIfEmpty().Max();
        if (last > boundary.LastBefore)
            return KvHistoryErrors.Incomplete($"a clock was wrong, so index {last} may be before or after {time}; use an index");
        index = Math.Max(last, _rule.OldestIndex);
        return null;
    }

    /// <summary>Finds the index of the state before the last write that did more than renew a TTL.</summary>
    /// <returns>Null on success, or the error if no such write is retained.</returns>
    public string? FindPreviousIndex(out ulong index)
    {
        ulong last = _changed.Select(FindLastChange).DefaultIfEmpty().Max();
        index = last == 0 ? 0 : last - 1;
        return last == 0 ? KvHistoryErrors.Incomplete("it has no change to undo") : null;
    }

    /// <summary>Computes what a rollback would change, without changing anything.</summary>
    /// <returns>Null on success, or the error with which the rollback would fail.</returns>
    public string? PreviewRollback(ulong index, ulong cas, out KvRollbackResult result)
    {
        string? error = Plan(index, cas, out List<KvRollbackStep> steps);
        result = KvRollbackStep.Summarize(Index, steps);
        return error;
    }

    /// <returns>Null if no rule covers the key, or the whole prefix.</returns>
    internal static KvHistoryView? Find(StateTables tables, ReadOnlySpan<byte> key, bool recurse) =>
        KvHistoryTables.FindRule(tables.Generic.Get(KvHistoryTables.Rules).All(), key) is { } rule ? new(tables, rule, key, recurse) : null;

    /// <returns>Null on success, otherwise the error.</returns>
    internal string? Plan(ulong index, ulong cas, out List<KvRollbackStep> steps)
    {
        steps = [];
        if (cas > 0 && CheckUnchanged(cas) is { } conflict) return conflict;
        bool skipsPurged = _recurse && SystemMetadataCommands.GetLevel(_tables) >= KvHistoryRequest.PurgeFeature.Level;
        if (FindChangesAfter(index, skipsPurged, out List<KvHistoryRecord> changes) is { } error) return error;
        steps.AddRange(changes
            .Select(change => new KvRollbackStep(change.Key, _tables.Kv.Get(change.Key)?.ToEntry(), change.Previous, change.IsPurged()))
            .Where(static step => step.MayDiffer));
        return null;
    }

    /// <summary>Returns the earliest time that is known not to precede the rule's oldest index, or null.</summary>
    private GoTime? FindOldestTime()
    {
        if (_rule.OldestTime is { } time) return time;
        ByteMapRange<KvHistoryRecord> records = _tables.Generic.Get(KvHistoryTables.ByIndex).WithPrefix(KvHistoryTables.CreateScope(_rule));
        KvHistoryRecord? first = records.MoveNext() ? records.Current.Value : null;
        bool isRuleOlder = _rule.ModifyIndex >= _rule.OldestIndex && _rule.ModifyIndex < (first?.Index ?? ulong.MaxValue);
        return isRuleOlder ? _rule.ModifyTime : first?.Time;
    }

    /// <summary>Returns the index of a key's last change other than a renewal; 0 if that change precedes the rule's oldest index.</summary>
    private ulong FindLastChange(KvHistoryRecord[] records)
    {
        for (int i = records.Length - 1; i >= 0; i--)
        {
            if (GetWritten(records, i) is not { } written || !KvHistoryTables.IsRenewal(records[i], written)) return records[i].Index;
        }

        // The change was pruned, or made before the rule. A read fails if it needs that change.
        return records[0].PreviousIndex > _rule.OldestIndex ? records[0].PreviousIndex : 0;
    }

    /// <summary>Returns the entry that one of a key's changes wrote; null for a delete.</summary>
    private DirEntry? GetWritten(KvHistoryRecord[] records, int position) =>
        position + 1 < records.Length ? records[position + 1].Previous : _tables.Kv.Get(records[position].Key)?.ToEntry();

    private string? CheckUnchanged(ulong cas)
    {
        if (IsDiscarded(cas)) return KvHistoryErrors.Conflict($"a snapshot was restored after index {cas}");
        bool skipsRenewals = SystemMetadataCommands.GetLevel(_tables) >= KvHistoryTables.RenewalLevel;
        foreach (KvHistoryRecord[] records in _changed)
        {
            KvHistoryRecord last = records[^1];
            ulong changed = skipsRenewals && KvHistoryTables.IsRenewal(last, _tables.Kv.Get(last.Key)) ? last.PreviousIndex : last.Index;
            if (changed > cas) return KvHistoryErrors.Conflict($"{GoText.Quote(last.Key)} changed at index {changed}, after index {cas}");
        }

        return null;
    }

    /// <summary>Finds each key's first change after an index, which holds the key's version at that index.</summary>
    /// <param name="allowsPurged">Whether the result may have records whose previous version was purged.</param>
    /// <returns>Null on success, or the reason why some of these changes are unknown.</returns>
    private string? FindChangesAfter(ulong index, bool allowsPurged, out List<KvHistoryRecord> changes)
    {
        changes = [];
        if (!IsRetainedVersion(index))
        {
            if (index < _rule.OldestIndex) return KvHistoryErrors.Incomplete($"the oldest index is {_rule.OldestIndex}");
            if (IsDiscarded(index)) return KvHistoryErrors.Incomplete($"a snapshot restore discarded index {index}");
        }

        foreach (KvHistoryRecord[] records in _changed)
        {
            if (Array.Find(records, record => record.Index > index) is not { } change) continue;
            if (change.IsPurged() && !allowsPurged)
                return KvHistoryErrors.Incomplete($"the versions of {GoText.Quote(change.Key)} before index {change.Index} were purged");
            if (change.PreviousIndex > index && !change.IsPurged())
                return KvHistoryErrors.Incomplete($"the oldest index of {GoText.Quote(change.Key)} is {change.PreviousIndex}");
            changes.Add(change);
        }

        return null;
    }

    /// <summary>A single key can be read at the index of each of its versions, even if that version is older than the rule.</summary>
    private bool IsRetainedVersion(ulong index) => !_recurse && ListVersions().Any(version => version.Index == index);

    private bool IsDiscarded(ulong index) => index > SystemMetadataCommands.FindUnmarkedRestore(_tables)
        || _rule.Gaps.Any(gap => gap.SnapshotIndex < index && index < gap.RestoreIndex);

    private IEnumerable<KvVersion> DescribeChanges(KvHistoryRecord[] records)
    {
        if (records[0].Previous is { } oldest) yield return DescribeUnrecorded(oldest);
        for (int i = 0; i < records.Length; i++)
            yield return Describe(records[i].Key, records[i].Index, GetWritten(records, i), records[i]);
    }

    private static KvVersion DescribeUnrecorded(DirEntry entry) => Describe(entry.Key, entry.ModifyIndex, entry, write: null);

    private static KvVersion Describe(byte[] key, ulong index, DirEntry? entry, KvHistoryRecord? write) => new()
    {
        Key = Encoding.UTF8.GetString(key),
        Index = index,
        Deleted = entry is null,
        Flags = entry?.Flags ?? 0,
        Value = entry?.Value,
        Session = entry?.Session ?? "",
        TtlNs = entry?.Expiry?.TtlNs ?? 0,
        Time = write?.Time,
        AccessorId = write?.Accessor ?? "",
    };

    private static List<KvRow> Select(KvTable table, ReadOnlySpan<byte> key, bool recurse)
    {
        if (!recurse) return table.Get(key) is { } single ? [single] : [];
        var rows = new List<KvRow>();
        foreach (KvRow row in table.WithPrefix(key)) rows.Add(row);
        return rows;
    }

    private static List<T> Select<T>(ByteMap<T> table, ReadOnlySpan<byte> key, bool recurse)
        where T : class
    {
        if (!recurse) return table.Get(key) is { } row ? [row] : [];
        var rows = new List<T>();
        foreach (ByteMapEntry<T> entry in table.WithPrefix(key)) rows.Add(entry.Value);
        return rows;
    }
}

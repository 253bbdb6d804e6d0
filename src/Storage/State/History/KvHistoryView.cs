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
    private readonly List<DirEntry> _current;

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
        _changed.RemoveAll(records => isHidden(records[0].Key)) + _current.RemoveAll(entry => isHidden(entry.Key)) > 0;

    /// <summary>Returns all known versions, including the current ones, newest first.</summary>
    public IEnumerable<KvVersion> ListVersions()
    {
        ByteMap<KvHistoryRecord[]> byKey = _tables.Generic.Get(KvHistoryTables.ByKey);
        IEnumerable<KvVersion> unchanged = _current.Where(entry => byKey.Get(entry.Key) is null).Select(DescribeUnrecorded);
        return _changed.SelectMany(DescribeChanges).Concat(unchanged)
            .OrderByDescending(static version => version.Index).ThenBy(static version => version.Key, StringComparer.Ordinal);
    }

    /// <summary>Reads the entries that existed after the command at <paramref name="index"/>, in byte order of their keys.</summary>
    /// <returns>Null on success, or the reason why the entries are unknown.</returns>
    public string? ReadAt(ulong index, out IReadOnlyList<DirEntry> entries)
    {
        entries = [];
        if (FindChangesAfter(index, out List<KvHistoryRecord> changes) is { } error) return error;
        List<DirEntry> found = _current.FindAll(entry => entry.ModifyIndex <= index);
        found.AddRange(changes.Select(static change => change.Previous).OfType<DirEntry>());
        found.Sort(static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        entries = found;
        return null;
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
        if (FindChangesAfter(index, out List<KvHistoryRecord> changes) is { } error) return error;
        steps.AddRange(changes.Select(change => new KvRollbackStep(change.Key, _tables.Kv.Get(change.Key), change.Previous))
            .Where(static step => step.HasDifference));
        return null;
    }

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
    /// <returns>Null on success, or the reason why some of these changes are unknown.</returns>
    private string? FindChangesAfter(ulong index, out List<KvHistoryRecord> changes)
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
            if (change.PreviousIndex > index)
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
        {
            KvHistoryRecord record = records[i];
            DirEntry? written = i + 1 < records.Length ? records[i + 1].Previous : _tables.Kv.Get(record.Key);
            yield return Describe(record.Key, record.Index, written, record);
        }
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

    private static List<T> Select<T>(ByteMap<T> table, ReadOnlySpan<byte> key, bool recurse)
        where T : class
    {
        if (!recurse) return table.Get(key) is { } row ? [row] : [];
        var rows = new List<T>();
        foreach (ByteMapEntry<T> entry in table.WithPrefix(key)) rows.Add(entry.Value);
        return rows;
    }
}

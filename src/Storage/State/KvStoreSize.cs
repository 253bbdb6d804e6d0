using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Estimates the memory of the KV store, and what a write adds to it.</summary>
public static class KvStoreSize
{
    /// <summary>More than a row and its history record together need besides their keys and values.</summary>
    private const int OverheadMax = 1024;

    /// <summary>What a tombstone needs besides its key. Less than a row, so that a deletion without history always frees space.</summary>
    private const int TombstoneOverhead = 48;

    /// <summary>
    /// A command's tombstones count as growth only once all tombstones exceed this fraction of the store. A full store thus still accepts
    /// a transaction that replaces keys, but not an endless series of them.
    /// </summary>
    private const int FreeTombstonesDivisor = 32;

    /// <summary>Returns the size of the keys with their tombstones and history. Does not walk them or allocate.</summary>
    public static long Measure(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.KvBytes + MeasureHistory(state) + MeasureTombstones(state);
    }

    /// <summary>Returns the part of <see cref="Measure"/> that is tombstones.</summary>
    public static long MeasureTombstones(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return MeasureTombstones(state.Tables.Tombstones.Count, state.Tables.TombstoneKeyBytes);
    }

    /// <summary>Returns the part of <see cref="MeasureTombstones(ClusterState)"/> that is their keys.</summary>
    public static long MeasureTombstoneKeys(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Tables.TombstoneKeyBytes;
    }

    /// <summary>Returns the part of <see cref="Measure"/> that is history.</summary>
    public static long MeasureHistory(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        long bytes = 0;
        foreach (ByteMapEntry<KvHistoryRule> rule in state.Tables.Generic.Get(KvHistoryTables.Rules).All()) bytes += rule.Value.Bytes;
        return bytes;
    }

    /// <summary>Returns the most that storing an entry adds in any state. A history record holds the key twice.</summary>
    public static long GetMaxGrowth(DirEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return OverheadMax + (3L * entry.Key.Length) + (entry.Value?.Length ?? 0);
    }

    /// <summary>
    /// Returns the further memory that the history needs to retain a recursive delete. The value of an object is not copied, so it does
    /// not count.
    /// </summary>
    /// <param name="most">The walk ends as soon as the result exceeds this.</param>
    public static long MeasureTreeDeletion(ClusterState state, ReadOnlySpan<byte> prefix, long most)
    {
        ArgumentNullException.ThrowIfNull(state);
        long bytes = 0;
        foreach (ByteMapEntry<KvHistoryRule> rule in state.Tables.Generic.Get(KvHistoryTables.Rules).All())
        {
            bool isNarrower = rule.Key.StartsWith(prefix);
            if (!isNarrower && !prefix.StartsWith(rule.Key)) continue;
            foreach (KvRow row in state.Tables.Kv.WithPrefix(isNarrower ? rule.Key : prefix))
            {
                bytes += KvHistoryRecord.OverheadBytes + (2L * row.Key.Length) + (row.IsPacked ? row.Value.Length : 0);
                if (bytes > most) return bytes;
            }
        }

        return bytes;
    }

    /// <summary>Applies a command to a scratch copy of the state, and returns what it adds.</summary>
    /// <exception cref="FatalApplyException">The command is unknown or malformed.</exception>
    public static KvGrowth MeasureGrowth(ClusterState state, ReadOnlySpan<byte> command)
    {
        ArgumentNullException.ThrowIfNull(state);
        ulong index = state.LastIndex + 1;
        var edit = new StateEdit(state.Tables) { CommandIndex = index };
        RaftCommands.Apply(edit, index, command);
        long historyBytes = edit.KvChanges.TrueForAll(KeepsValue) ? 0 : MeasureHistoryGrowth(state, edit, index);
        return new KvGrowth(edit.Kv.Freeze().Bytes - state.KvBytes + MeasureTombstoneGrowth(state, edit), historyBytes);
    }

    private static long MeasureTombstones(int count, long keyBytes) => ((long)count * TombstoneOverhead) + keyBytes;

    private static long MeasureTombstoneGrowth(ClusterState state, StateEdit edit)
    {
        long bytes = MeasureTombstones(edit.Tombstones.Count, edit.TombstoneKeyBytes);
        return bytes <= Measure(state) / FreeTombstonesDivisor ? 0 : bytes - MeasureTombstones(state);
    }

    private static bool KeepsValue(KvChange change) =>
        change is { Before: { } before, After: { } after } && before.Value.SequenceEqual(after.Value);

    private static long MeasureHistoryGrowth(ClusterState state, StateEdit edit, ulong index)
    {
        KvHistoryWriter.Record(edit, index, first: 0);
        long bytes = 0;
        foreach (ByteMapEntry<KvHistoryRule> row in state.Tables.Generic.Get(KvHistoryTables.Rules).All())
        {
            KvHistoryRule before = row.Value, after = edit.Rows(KvHistoryTables.Rules).Get(row.Key)!;
            // A rule that prunes by size has stopped growing, although its total varies with the size of the pruned versions.
            if (after.OldestIndex == before.OldestIndex) bytes += after.Bytes - before.Bytes;
        }

        return bytes;
    }
}

/// <summary>The bytes that a command adds to the KV store; negative if it frees them.</summary>
/// <param name="RowBytes">In the current keys, with their values, locks and TTLs, and in tombstones.</param>
/// <param name="HistoryBytes">In the history; 0 if no value changes, as when a TTL is renewed.</param>
public readonly record struct KvGrowth(long RowBytes, long HistoryBytes);

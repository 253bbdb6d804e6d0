using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of KV history.</summary>
public sealed partial class ClusterState
{
    /// <summary>Whether any history rule exists. Does not allocate.</summary>
    public bool HasKvHistory => Tables.Generic.Get(KvHistoryTables.Rules).Count > 0;

    /// <summary>Returns the history rules, ordered by prefix. The index and the watch cover their settings, but not their totals.</summary>
    public QueryResult<IReadOnlyList<KvHistoryRule>> KvHistoryRules(WatchSet? watches)
    {
        WatchRow(watches, "", KvHistoryTables.RulesIndex);
        return new(IndexOf(KvHistoryTables.RulesIndex), Rows(KvHistoryTables.Rules, default, watches: null));
    }

    /// <summary>Returns the history of a key or prefix, or null if no rule covers all of it.</summary>
    public KvHistoryView? KvHistory(ReadOnlySpan<byte> key, bool recurse, WatchSet? watches)
    {
        WatchRow(watches, "", KvHistoryTables.RulesIndex);
        if (recurse) watches?.AddPrefix(WatchTable.Kv, key);
        else watches?.AddKey(WatchTable.Kv, key);
        return KvHistoryView.Find(Tables, key, recurse);
    }

    /// <summary>Returns whether a prune command with this time would remove a version.</summary>
    public bool HasExpiredKvVersions(GoTime now)
    {
        foreach (ByteMapEntry<KvHistoryRule> rule in Tables.Generic.Get(KvHistoryTables.Rules).All())
        {
            byte[] scope = KvHistoryTables.CreateScope(rule.Value);
            ByteMapRange<KvHistoryRecord> records = Tables.Generic.Get(KvHistoryTables.ByIndex).WithPrefix(scope);
            if (records.MoveNext() && KvHistoryTables.IsExpired(rule.Value, records.Current.Value, now)) return true;
        }

        return false;
    }
}

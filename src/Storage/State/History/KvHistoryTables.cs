using System.Buffers.Binary;
using System.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The tables of KV history. Rules never overlap, so each key belongs to at most one rule.</summary>
internal static class KvHistoryTables
{
    /// <summary>The index row of the last change to a rule's settings.</summary>
    public const string RulesIndex = "kv-history-rules";

    /// <summary>The state level from which TTL renewals neither use up a key's versions nor conflict with a rollback.</summary>
    public const int RenewalLevel = 3;

    /// <summary>By prefix.</summary>
    public static readonly SavedTable<KvHistoryRule> Rules = new(
        CommandType.KvHistoryRule, ("KV history rule", "KV history rules"), KvHistoryRuleCodec.Write, KvHistoryRuleCodec.Read,
        KvHistoryCommands.Restore, static (_, rule) => rule.Prefix);

    /// <summary>By the rule's create index, the record's index and its key, which is the order of pruning.</summary>
    public static readonly SavedTable<KvHistoryRecord> ByIndex = new(
        CommandType.KvVersion, ("key version", "key versions"), KvHistoryRecordCodec.Write, KvHistoryRecordCodec.Read,
        KvHistoryWriter.Restore, static (_, record) => $"{Encoding.UTF8.GetString(record.Key)} before index {record.Index}",
        isSecret: true);

    /// <summary>Each key's records, oldest first; never empty.</summary>
    public static readonly DerivedTable<KvHistoryRecord[]> ByKey = new();

    /// <summary>Returns the prefix of a rule's rows in <see cref="ByIndex"/>.</summary>
    public static byte[] CreateScope(KvHistoryRule rule)
    {
        byte[] scope = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(scope, rule.CreateIndex);
        return scope;
    }

    /// <summary>Returns a record's key in <see cref="ByIndex"/>.</summary>
    public static byte[] CreateRowKey(KvHistoryRule rule, KvHistoryRecord record)
    {
        byte[] key = new byte[(2 * sizeof(ulong)) + record.Key.Length];
        BinaryPrimitives.WriteUInt64BigEndian(key, rule.CreateIndex);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(sizeof(ulong)), record.Index);
        record.Key.CopyTo(key, 2 * sizeof(ulong));
        return key;
    }

    /// <summary>Returns the rule that covers a key, or all keys under a prefix; null if there is none.</summary>
    public static KvHistoryRule? FindRule(ByteMapRange<KvHistoryRule> rules, ReadOnlySpan<byte> key)
    {
        foreach (ByteMapEntry<KvHistoryRule> rule in rules)
        {
            if (key.StartsWith(rule.Key)) return rule.Value;
        }

        return null;
    }

    /// <summary>Returns whether a change only restarted the key's TTL.</summary>
    /// <param name="written">The entry after the change; null if the key was deleted.</param>
    public static bool IsRenewal(KvHistoryRecord record, KvRow? written) =>
        record.Previous is { Expiry: { } expiry } previous && written is { } row && row.Expiry?.TtlNs == expiry.TtlNs
        && (previous.CreateIndex, previous.Flags, previous.LockIndex, previous.Session)
            == (row.CreateIndex, row.Flags, row.LockIndex, row.Session)
        && previous.Value.AsSpan().SequenceEqual(row.Value);

    /// <summary>Returns the value for <see cref="KvHistoryRule.OldestTime"/>, which servers of a lower state level would drop.</summary>
    public static GoTime? SelectOldestTime(StateEdit edit, GoTime time) =>
        SystemMetadataCommands.GetLevel(edit) >= KvHistoryRule.OldestTimeLevel ? time : null;

    public static bool IsExpired(KvHistoryRule rule, KvHistoryRecord record, GoTime now) =>
        now.NanosecondsSince(record.Time) >= rule.MaxAgeNs;
}

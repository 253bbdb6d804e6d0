using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Where a time falls among the changes under a rule. Their indexes give their true order, but a wrong clock leaves their times out of
/// order, so some changes may be on either side. Only reads use this type, which keeps the state machine independent of it.
/// </summary>
/// <param name="LastBefore">The changes up to this index were made by that time; 0 if none is known.</param>
/// <param name="FirstAfter">The changes from this index on were made later; the maximum if none is known.</param>
/// <param name="LastFuture">The index of the last change that is dated after the present; 0 if there is none.</param>
internal readonly record struct KvTimeBoundary(ulong LastBefore, ulong FirstAfter, ulong LastFuture)
{
    /// <summary>Concurrent writes, and leaders with synchronized clocks, also leave times slightly out of order.</summary>
    private const long ToleranceNs = GoDuration.Second;

    /// <summary>Reads all records of a rule, because the changes to other keys also reveal that a key's time is wrong.</summary>
    public static KvTimeBoundary Find(StateTables tables, KvHistoryRule rule, GoTime time, GoTime now)
    {
        ByteMap<KvHistoryRecord> records = tables.Generic.Get(KvHistoryTables.ByIndex);
        byte[] scope = KvHistoryTables.CreateScope(rule);
        KvHistoryRecord? before = null;
        GoTime earliestAfter = now;
        ulong lastFuture = 0;
        foreach (ByteMapEntry<KvHistoryRecord> row in records.WithPrefix(scope))
        {
            KvHistoryRecord record = row.Value;
            if (!time.IsBefore(record.Time)) (before, earliestAfter) = (record, now);
            else if (record.Time.IsBefore(earliestAfter)) earliestAfter = record.Time;
            else if (IsAhead(record.Time, now)) lastFuture = record.Index;
        }

        ulong lastBefore = before?.Index ?? 0;
        foreach (ByteMapEntry<KvHistoryRecord> row in records.WithPrefix(scope))
        {
            KvHistoryRecord record = row.Value;
            if (before is null || record.Index > before.Index)
            {
                // A change that is dated after one of its successors may have been made at any earlier time.
                if (!IsAhead(record.Time, earliestAfter)) return new(lastBefore, record.Index, lastFuture);
            }
            else if (time.IsBefore(record.Time) && IsAhead(record.Time, before.Time) && !IsAhead(record.Time, now))
            {
                // Either this clock was ahead or the later one was behind. Only a date in the future shows which.
                lastBefore = Math.Min(lastBefore, record.Index - 1);
            }
        }

        return new(lastBefore, ulong.MaxValue, lastFuture);
    }

    /// <summary>Returns whether a time is later than another by more than correct clocks explain.</summary>
    public static bool IsAhead(GoTime time, GoTime other) => time.NanosecondsSince(other) > ToleranceNs;
}

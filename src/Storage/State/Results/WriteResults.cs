using Consul.Fast.Consensus;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The results of recent writes by <see cref="WriteId"/>. The state machine returns a retained result instead of applying its write again.
/// Clients' keys and agents' IDs have separate bounds, so that ordinary traffic never evicts a key. Only the apply loop changes the
/// results; the public members may be used from any thread.
/// </summary>
public sealed class WriteResults
{
    private static readonly SnapshotRecord<WriteResult> s_record =
        new(CommandType.WriteResult, "write results", WriteResultCodec.Write, WriteResultCodec.Read, Restore);

    /// <summary>The results of writes with an idempotency key, by sequence number.</summary>
    internal static readonly SavedTable<WriteResult> KeyedTable = DeclareTable("idempotency key", "idempotency keys");

    /// <summary>The results of writes with an ID that an agent generated, by sequence number.</summary>
    internal static readonly SavedTable<WriteResult> AutomaticTable = DeclareTable("write result", "write results");

    /// <summary>
    /// The results of writes that an agent retried, by sequence number. They are retained as long as keys, because an earlier attempt may
    /// still be on its way, for example in the socket of a paused server.
    /// </summary>
    internal static readonly SavedTable<WriteResult> RetriedTable = DeclareTable("result of a retry", "results of retries");

    internal static readonly WriteResultLimits KeyedLimits = new(100_000, 32 << 20, TimeSpan.FromHours(24));
    internal static readonly WriteResultLimits AutomaticLimits = new(500_000, 32 << 20, TimeSpan.FromMinutes(1));

    private static readonly ApplyError s_duplicate = new("the write was already applied");

    private readonly WriteResultQueue _keyed = new(KeyedTable, KeyedLimits);
    private readonly WriteResultQueue _automatic = new(AutomaticTable, AutomaticLimits);
    private readonly WriteResultQueue _retried = new(RetriedTable, KeyedLimits);
    private readonly WriteResultQueue[] _queues;
    private readonly Lock _gate = new();
    private readonly IMetrics _metrics;
    private long _clock;

    internal WriteResults(IMetrics metrics) => (_metrics, _queues) = (metrics, [_keyed, _automatic, _retried]);

    /// <summary>
    /// The time of the newest result, in milliseconds. Each leader continues this clock with its own monotonic clock. It therefore never
    /// runs faster than real time, and no difference between the servers' wall clocks can expire a result early.
    /// </summary>
    public long Clock => Volatile.Read(ref _clock);

    /// <summary>Returns whether a write with the ID has been applied.</summary>
    public bool Contains(WriteId id) => Find(id) is not null;

    /// <summary>Looks up the result of a write that has been applied.</summary>
    /// <param name="result">The first result, or an error if the ID belongs to a different request.</param>
    /// <param name="caller">See <see cref="CommandOrigin.Caller"/>.</param>
    public bool TryGet(WriteId id, out object? result, ulong caller = 0)
    {
        WriteResult? row = Find(id);
        result = row is null ? null : Replay(row, id, caller);
        return row is not null;
    }

    internal static void Restore(StateEdit edit, WriteResult row) =>
        edit.Rows(row.Fingerprint != 0 ? KeyedTable : row.IsRetried ? RetriedTable : AutomaticTable).Set(WriteResultQueue.GetKey(row), row);

    /// <summary>
    /// Completes a restore. Below <see cref="WriteId.OwnerLevel"/>, this drops the fields that a server of that level does not know, so
    /// that all servers hold the same rows when the level rises.
    /// </summary>
    internal static void FinishRestore(StateEdit edit)
    {
        if (SystemMetadataCommands.GetLevel(edit) >= WriteId.OwnerLevel) return;
        foreach (GenericTable<WriteResult> table in (ReadOnlySpan<GenericTable<WriteResult>>)[KeyedTable, AutomaticTable, RetriedTable])
        {
            foreach (ByteMapEntry<WriteResult> row in edit.Rows(table).Freeze().All())
            {
                if (row.Value.HasOwnerFields) Restore(edit, row.Value.WithoutOwnerFields());
            }
        }
    }

    /// <summary>Returns true, with the result, if the write must not be applied because it was or may have been applied before.</summary>
    internal bool TryGetResult(StateEdit edit, CommandOrigin origin, out object? result)
    {
        WriteId id = origin.WriteId!;
        if (Find(id) is { } row)
        {
            if (GetQueue(id) == _retried && !row.IsRetried) Retain(edit, origin, row.Caller, row.Value);
            result = origin.Caller == 0 ? Replay(row, id, caller: 0) : s_duplicate;
            return true;
        }

        result = null;
        if (!MayHaveEvicted(id, Math.Max(_clock, origin.Clock))) return false;
        _metrics.IncrCounter("write_results.too_old");
        result = new ApplyError(RpcErrors.RetryTooOld);
        return true;
    }

    internal void Add(StateEdit edit, CommandOrigin origin, object? result)
    {
        if (origin.Caller == 0 || result is not ApplyError)
            Retain(edit, origin, origin.Caller, origin.Reply ?? WriteResultValue.Encode(result));
    }

    /// <summary>Rebuilds the indexes after the tables were replaced.</summary>
    internal void Load(StateTables tables)
    {
        lock (_gate)
        {
            foreach (WriteResultQueue queue in _queues) queue.Load(tables);
        }

        Volatile.Write(ref _clock, _queues.Max(static queue => queue.Newest?.Clock ?? 0));
    }

    /// <summary>Updates the gauges, which do not exist until a result has been retained.</summary>
    internal void ReportSizes()
    {
        int automatic = _automatic.Count + _retried.Count;
        if (_keyed.Count + automatic == 0) return;
        _metrics.SetGauge("write_results.keyed", _keyed.Count);
        _metrics.SetGauge("write_results.automatic", automatic);
    }

    private static SavedTable<WriteResult> DeclareTable(string one, string many) => new(
        s_record, (one, many), static (writer, _, row) => WriteResultCodec.Write(writer, row),
        static (key, _) => Convert.ToHexStringLower(key), isSecret: true);

    private WriteResult? Find(WriteId id)
    {
        ArgumentNullException.ThrowIfNull(id);
        lock (_gate) return id.HasKey ? _keyed.Find(id) : _retried.Find(id) ?? _automatic.Find(id);
    }

    private object? Replay(WriteResult row, WriteId id, ulong caller)
    {
        bool isSameRequest = row.Fingerprint == id.Fingerprint && row.Caller == caller;
        _metrics.IncrCounter(isSameRequest ? "write_results.replayed" : "write_results.key_reused");
        return isSameRequest ? WriteResultValue.Decode(row.Value) : new ApplyError(RpcErrors.KeyReused);
    }

    private bool MayHaveEvicted(WriteId id, long clock) =>
        id.HasKey ? _keyed.MayHaveEvicted(id, clock) : _automatic.MayHaveEvicted(id, clock) || _retried.MayHaveEvicted(id, clock);

    private void Retain(StateEdit edit, CommandOrigin origin, ulong caller, byte[]? value)
    {
        long clock = Math.Max(_clock, origin.Clock);
        bool isFair = SystemMetadataCommands.GetLevel(edit) >= WriteId.OwnerLevel;
        WriteId id = origin.WriteId!;
        WriteResultQueue target = GetQueue(id);
        var row = new WriteResult
        {
            Sequence = (target.Newest?.Sequence ?? 0) + 1,
            High = id.High,
            Low = id.Low,
            Fingerprint = id.Fingerprint,
            Caller = caller,
            IsRetried = target == _retried,
            Owner = isFair ? id.Owner : 0,
            Clock = clock,
            Value = value,
        };
        lock (_gate)
        {
            target.Add(edit, row);
            foreach (WriteResultQueue queue in _queues) queue.Trim(edit, clock, isFair);
        }

        Volatile.Write(ref _clock, clock);
    }

    private WriteResultQueue GetQueue(WriteId id) => id.HasKey ? _keyed : id.MayBeApplied ? _retried : _automatic;
}

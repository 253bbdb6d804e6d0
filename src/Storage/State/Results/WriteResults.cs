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
    /// <summary>The results of writes with an idempotency key, by sequence number.</summary>
    internal static readonly GenericTable<WriteResult> KeyedTable = new();

    /// <summary>The results of writes with an ID that an agent generated, by sequence number.</summary>
    internal static readonly GenericTable<WriteResult> AutomaticTable = new();

    internal static readonly WriteResultLimits KeyedLimits = new(100_000, 32 << 20, TimeSpan.FromHours(24));
    internal static readonly WriteResultLimits AutomaticLimits = new(500_000, 32 << 20, TimeSpan.FromMinutes(1));

    private readonly WriteResultQueue _keyed = new(KeyedTable, KeyedLimits);
    private readonly WriteResultQueue _automatic = new(AutomaticTable, AutomaticLimits);
    private readonly Lock _gate = new();
    private readonly IMetrics _metrics;
    private long _clock;

    internal WriteResults(IMetrics metrics) => _metrics = metrics;

    /// <summary>
    /// The time of the newest result, in milliseconds. Each leader continues this clock with its own monotonic clock. It therefore never
    /// runs faster than real time, and no difference between the servers' wall clocks can expire a result early.
    /// </summary>
    public long Clock => Volatile.Read(ref _clock);

    /// <summary>Looks up the result of a write that has been applied.</summary>
    /// <param name="result">The first result, or an error if the ID belongs to a different request.</param>
    public bool TryGet(WriteId id, out object? result)
    {
        ArgumentNullException.ThrowIfNull(id);
        WriteResult? row;
        lock (_gate) row = QueueOf(id).Find(id);
        result = null;
        if (row is null) return false;
        bool isSameRequest = row.Fingerprint == id.Fingerprint;
        _metrics.IncrCounter(isSameRequest ? "write_results.replayed" : "write_results.key_reused");
        result = isSameRequest ? WriteResultValue.Decode(row.Value) : new ApplyError(RpcErrors.KeyReused);
        return true;
    }

    internal static void Restore(StateEdit edit, WriteResult row) =>
        edit.Rows(row.Fingerprint == 0 ? AutomaticTable : KeyedTable).Set(WriteResultQueue.KeyOf(row), row);

    /// <summary>Returns true, with the result, if the write must not be applied because it was or may have been applied before.</summary>
    internal bool TryAnswer(WriteId id, long clock, out object? result)
    {
        if (TryGet(id, out result)) return true;
        if (!QueueOf(id).MayHaveEvicted(id, Math.Max(_clock, clock))) return false;
        _metrics.IncrCounter("write_results.too_old");
        result = new ApplyError(RpcErrors.RetryTooOld);
        return true;
    }

    internal void Add(StateEdit edit, WriteId id, long clock, object? result)
    {
        byte[]? value = WriteResultValue.Encode(result);
        clock = Math.Max(_clock, clock);
        lock (_gate)
        {
            QueueOf(id).Add(edit, id, clock, value);
            _keyed.Trim(edit, clock);
            _automatic.Trim(edit, clock);
        }

        Volatile.Write(ref _clock, clock);
    }

    /// <summary>Rebuilds the indexes after the tables were replaced.</summary>
    internal void Load(StateTables tables)
    {
        lock (_gate)
        {
            _keyed.Load(tables);
            _automatic.Load(tables);
        }

        Volatile.Write(ref _clock, Math.Max(_keyed.Newest?.Clock ?? 0, _automatic.Newest?.Clock ?? 0));
    }

    /// <summary>Updates the gauges, which do not exist until a result has been retained.</summary>
    internal void ReportSizes()
    {
        if (_keyed.Count + _automatic.Count == 0) return;
        _metrics.SetGauge("write_results.keyed", _keyed.Count);
        _metrics.SetGauge("write_results.automatic", _automatic.Count);
    }

    private WriteResultQueue QueueOf(WriteId id) => id.HasKey ? _keyed : _automatic;
}

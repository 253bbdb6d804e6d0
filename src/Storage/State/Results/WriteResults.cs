using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The results of recent writes by <see cref="WriteId"/>. The state machine returns a retained result instead of applying its write again.
/// Clients' keys and agents' IDs have separate bounds, so that ordinary traffic never evicts a key. Only the apply loop changes the
/// results; the public members may be used from any thread.
/// </summary>
public sealed class WriteResults
{
    /// <summary>The result of an ID that is retained only to stop the late attempts of its write.</summary>
    public static readonly ApplyError Fence = new(RpcErrors.WriteFenced);

    internal static readonly WriteResultLimits KeyedLimits = new(100_000, 32 << 20, TimeSpan.FromHours(24));
    internal static readonly WriteResultLimits AutomaticLimits = new(500_000, 32 << 20, TimeSpan.FromMinutes(1));

    private static readonly ApplyError s_duplicate = new("the write was already applied");
    private static readonly byte[]? s_encodedFence = WriteResultValue.Encode(Fence);

    private readonly IMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly WriteResultMemory _memory;

    /// <summary>Guards the queues. The apply loop reads them without it, because no other thread changes their rows.</summary>
    private readonly Lock _gate = new();
    private WriteResultQueue _keyed;
    private WriteResultQueue _automatic;
    private WriteResultQueue _retried = new(KeyedLimits, []);
    private bool _hasUncommittedChanges;
    private long _clock;

    /// <summary>The timestamp at which <see cref="AreCrowded"/> ends, or zero.</summary>
    private long _crowdedUntil;

    internal WriteResults(IMetrics metrics, TimeProvider time, WriteResultMemory memory)
    {
        (_metrics, _time, _memory) = (metrics, time, memory);
        _keyed = new WriteResultQueue(memory.Narrow(KeyedLimits), []);
        _automatic = new WriteResultQueue(memory.Narrow(AutomaticLimits), []);
    }

    /// <summary>
    /// The time of the newest result, in milliseconds. Each leader continues this clock with its own monotonic clock. It therefore never
    /// runs faster than real time, and no difference between the servers' wall clocks can expire a result early.
    /// </summary>
    public long Clock => Volatile.Read(ref _clock);

    /// <summary>
    /// Whether agents should generate no IDs for now, because their rows exceed this server's memory. All servers must retain the same
    /// rows, so none can evict them early. This ends when the next row expires, because only a write with an ID evicts it.
    /// </summary>
    public bool AreCrowded => Volatile.Read(ref _crowdedUntil) is not 0 and long until && _time.GetTimestamp() < until;

    /// <summary>Returns whether a write with the ID has been applied.</summary>
    public bool Contains(WriteId id)
    {
        ArgumentNullException.ThrowIfNull(id);
        lock (_gate) return TryFind(id, out _);
    }

    /// <summary>Returns whether an ID is retained for as long as an earlier attempt of its write may still arrive.</summary>
    /// <param name="isFence">Whether the ID has the result <see cref="Fence"/>.</param>
    public bool ContainsRetry(WriteId id, out bool isFence)
    {
        ArgumentNullException.ThrowIfNull(id);
        bool isFound;
        WriteResult row;
        lock (_gate) isFound = _retried.TryFind(id, out row);
        isFence = isFound && row.Value.AsSpan().SequenceEqual(s_encodedFence);
        return isFound;
    }

    /// <summary>
    /// Writes a snapshot record with the result <see cref="Fence"/> for each retry, so that its earlier attempts cannot change a restored
    /// state either.
    /// </summary>
    /// <param name="clock">The restored state's <see cref="Clock"/>.</param>
    public void WriteFences(IBufferWriter<byte> output, long clock)
    {
        ulong sequence = 0;
        foreach (WriteResult row in CaptureCommitted().Retried)
        {
            output.Write([(byte)CommandType.WriteResult]);
            WriteResultCodec.Write(
                new MsgPackWriter(output),
                row with { Sequence = ++sequence, Caller = 0, FollowsGap = false, Clock = clock, Value = s_encodedFence });
        }
    }

    /// <summary>Looks up the result of a write that has been applied.</summary>
    /// <param name="result">The first result, or an error if the ID belongs to a different request.</param>
    /// <param name="caller">See <see cref="CommandOrigin.Caller"/>.</param>
    public bool TryGet(WriteId id, out object? result, ulong caller = 0)
    {
        ArgumentNullException.ThrowIfNull(id);
        bool isFound;
        WriteResult row;
        lock (_gate) isFound = TryFind(id, out row);
        result = isFound ? Replay(row, id, caller) : null;
        return isFound;
    }

    /// <summary>Returns true, with the result, if the write must not be applied because it was or may have been applied before.</summary>
    internal bool TryGetResult(StateEdit edit, in CommandOrigin origin, out object? result)
    {
        WriteId id = origin.WriteId!;
        if (TryFind(id, out WriteResult row))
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

    internal void Add(StateEdit edit, in CommandOrigin origin, object? result)
    {
        if (origin.Caller == 0 || result is not ApplyError)
            Retain(edit, origin, origin.Caller, origin.Reply ?? WriteResultValue.Encode(result));
    }

    /// <summary>Ends a batch whose state is published.</summary>
    internal void Commit()
    {
        if (!_hasUncommittedChanges) return;
        lock (_gate) (_keyed, _automatic, _retried) = (CommitAndShrink(_keyed), CommitAndShrink(_automatic), CommitAndShrink(_retried));
        _hasUncommittedChanges = false;
        long remaining = _automatic.Count > _memory.Rows ? _automatic.NextExpiry - _clock : 0;
        Volatile.Write(ref _crowdedUntil, remaining > 0 ? _time.GetTimestamp() + (remaining * _time.TimestampFrequency / 1000) : 0);
    }

    /// <summary>Discards the changes since the last <see cref="Commit"/>.</summary>
    internal void RollBack() => Load(CaptureCommitted());

    /// <summary>Returns the results as of the last <see cref="Commit"/>, without copying them. May be called from any thread.</summary>
    internal SavedWriteResults CaptureCommitted()
    {
        lock (_gate) return new SavedWriteResults(_keyed.CaptureCommitted(), _automatic.CaptureCommitted(), _retried.CaptureCommitted());
    }

    /// <summary>Replaces all results.</summary>
    internal void Load(SavedWriteResults saved)
    {
        var keyed = new WriteResultQueue(_memory.Narrow(KeyedLimits), saved.Keyed);
        var automatic = new WriteResultQueue(_memory.Narrow(AutomaticLimits), saved.Automatic);
        var retried = new WriteResultQueue(KeyedLimits, saved.Retried);
        lock (_gate) (_keyed, _automatic, _retried) = (keyed, automatic, retried);
        Volatile.Write(ref _clock, Math.Max(keyed.Newest.Clock, Math.Max(automatic.Newest.Clock, retried.Newest.Clock)));
    }

    /// <summary>Updates the gauges, which do not exist until a result has been retained.</summary>
    internal void ReportSizes()
    {
        int automatic = _automatic.Count + _retried.Count;
        if (_keyed.Count + automatic == 0) return;
        _metrics.SetGauge("write_results.keyed", _keyed.Count);
        _metrics.SetGauge("write_results.automatic", automatic);
    }

    private static WriteResultQueue CommitAndShrink(WriteResultQueue queue)
    {
        queue.Commit();
        return queue.IsOversized ? queue.CopyCommitted() : queue;
    }

    private bool TryFind(WriteId id, out WriteResult row) =>
        id.HasKey ? _keyed.TryFind(id, out row) : _retried.TryFind(id, out row) || _automatic.TryFind(id, out row);

    private object? Replay(WriteResult row, WriteId id, ulong caller)
    {
        bool isSameRequest = row.Fingerprint == id.Fingerprint && row.Caller == caller;
        _metrics.IncrCounter(isSameRequest ? "write_results.replayed" : "write_results.key_reused");
        return isSameRequest ? WriteResultValue.Decode(row.Value) : new ApplyError(RpcErrors.KeyReused);
    }

    private bool MayHaveEvicted(WriteId id, long clock) =>
        id.HasKey ? _keyed.MayHaveEvicted(id, clock) : _automatic.MayHaveEvicted(id, clock) || _retried.MayHaveEvicted(id, clock);

    private void Retain(StateEdit edit, in CommandOrigin origin, ulong caller, byte[]? value)
    {
        long clock = Math.Max(_clock, origin.Clock);
        bool isFair = SystemMetadataCommands.GetLevel(edit) >= WriteId.OwnerLevel;
        WriteId id = origin.WriteId!;
        WriteResultQueue target = GetQueue(id);
        var row = new WriteResult
        {
            Sequence = target.Newest.Sequence + 1,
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
            target.Add(row);
            _keyed.Trim(clock, isFair);
            _automatic.Trim(clock, isFair);
            _retried.Trim(clock, isFair);
        }

        _hasUncommittedChanges = true;
        Volatile.Write(ref _clock, clock);
    }

    private WriteResultQueue GetQueue(WriteId id) => id.HasKey ? _keyed : id.MayBeApplied ? _retried : _automatic;
}

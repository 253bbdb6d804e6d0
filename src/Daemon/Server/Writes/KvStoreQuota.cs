using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Rejects writes that would grow the KV store beyond its limit. The leader calls it after authorization and before the proposal, so
/// committed entries and restores are never affected. Thread safe.
/// </summary>
/// <remarks>
/// A write reserves its growth until it is applied, so concurrent writes cannot exceed the limit together. Far from the limit it reserves
/// an upper bound, which needs no lookup or allocation. Near the limit, a trial run finds the real growth. Locks with small values may use
/// further space above the limit, or above the size at which this leader found the store. Small writes below a held lock's folder may use
/// half of that space, because programs such as Vault and Patroni store a key there before they become active.
/// </remarks>
internal sealed partial class KvStoreQuota(
    StateStore store, IConsensus consensus, MemoryBudget budget, TimeProvider time, IMetrics metrics, ILogger logger)
{
    /// <summary>The largest value of a small lock. The output chunks of <c>exec</c> have this size.</summary>
    internal const int LockValueMax = 4096;

    /// <summary>Small locks may exceed the limit by this fraction of it.</summary>
    private const int LockSpaceDivisor = 8;

    /// <summary>The keys of tombstones may use this fraction of the memory outside any limit.</summary>
    private const int TombstoneKeysDivisor = 16;

    /// <summary>
    /// What writes below a lock's folder may add to a store that was already above the limit. Small, because every election grants it
    /// again, also to a program that keeps adding keys there.
    /// </summary>
    private const int BelowLockBytesPerTerm = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly LogThrottle _rejectionLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);

    /// <summary>The bytes that the writes in flight have reserved.</summary>
    private long _reserved;

    /// <summary>Where the space for locks starts: the smallest size seen in <see cref="_period"/>, but at least the limit.</summary>
    private long _lockSpaceStart;

    /// <summary>The first size seen in <see cref="_period"/>.</summary>
    private long _firstSize;

    /// <summary>When one of these changes, the store can be far above the limit without any lock having caused that.</summary>
    private (ulong Term, ulong RestoreIndex, long Limit) _period;

    /// <inheritdoc cref="LimitConfig.KvMaxStoreSize"/>
    public long ConfiguredLimit { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The limit in bytes; 0 if there is none.</summary>
    public long Limit => budget.GetKvStoreLimit(ConfiguredLimit);

    /// <summary>
    /// The most history that the recursive deletes of one request may add. History retains a whole delete, whatever the rule's size, and a
    /// server that ran out of memory while applying it would do so again at every start.
    /// </summary>
    private long DeletionLimit => Math.Max(ConfiguredLimit, budget.KvDeletionBytes);

    /// <summary>
    /// Returns the size that counts toward the limit. The keys of tombstones count only to protect the memory, so they first use a
    /// space of their own, or what a lower configured limit leaves of the store's share if that is more.
    /// </summary>
    public long Measure(ClusterState state) => KvStoreSize.Measure(state)
        - (Limit is > 0 and long limit ? Math.Min(GetTombstoneKeySpace(limit), KvStoreSize.MeasureTombstoneKeys(state)) : 0);

    public Reservation Reserve(KvsRequest request) => Reserve(request, Add(default, request.Op, request.DirEnt));

    public Reservation Reserve(TxnRequest request)
    {
        Demand demand = default;
        for (int i = 0; i < request.Ops.Count; i++)
        {
            if (request.Ops[i].Kv is { } kv) demand = Add(demand, kv.Verb, kv.DirEnt);
        }

        return Reserve(request, demand);
    }

    /// <summary>A rollback's request does not show its size, so it always needs a trial run.</summary>
    public Reservation ReserveRollback(KvHistoryRequest request) =>
        Reserve(request, new Demand(long.MaxValue, HasData: true, HasLargeValue: true));

    private long GetTombstoneKeySpace(long limit) => Math.Max(budget.LimitBytes / TombstoneKeysDivisor, budget.KvStoreBytes - limit);

    private Demand Add(Demand demand, string op, DirEntry entry)
    {
        if (op != KvsOp.DeleteTree || Limit == 0) return demand.With(op, entry);
        long bytes = KvStoreSize.MeasureTreeDeletion(store.Current, entry.Key, most: DeletionLimit - demand.DeletionBytes);
        return demand with { DeletionBytes = demand.DeletionBytes + bytes };
    }

    private Reservation Reserve<T>(T request, Demand demand)
        where T : class, ICommandRequest
    {
        if (demand.DeletionBytes > DeletionLimit)
            return new Reservation(quota: null, bytes: 0, KvLimits.DescribeLargeDeletion(DeletionLimit));
        long limit = Limit;
        if (demand.MaxBytes == 0 || limit == 0) return default;
        lock (_gate)
        {
            // Upper bounds take at most half of the free space, so that a burst of rewrites cannot make the store look full.
            long reserved = Volatile.Read(ref _reserved);
            if (demand.MaxBytes <= ((limit - Measure(store.Current)) / 2) - reserved) return Grant(demand.MaxBytes);
        }

        var command = new LevelBuffer();
        CommandCodec.Encode(request, command);
        KvGrowth growth = KvStoreSize.MeasureGrowth(store.Current, command.WrittenSpan);
        long bytes = growth.RowBytes + growth.HistoryBytes;
        // History must not keep a client from acquiring or releasing a lock that needs no further space.
        if (bytes <= 0 || (!demand.HasData && growth.RowBytes <= 0)) return default;
        WriteKind kind = demand.HasLargeValue ? WriteKind.Data
            : !demand.HasData ? WriteKind.Lock : IsBelowLocks(request) ? WriteKind.BelowLock : WriteKind.Data;
        return ReserveExactly(bytes, limit, kind);
    }

    /// <summary>Returns whether all data that a request stores is below the folders of held locks.</summary>
    private bool IsBelowLocks(ICommandRequest request) => request switch
    {
        KvsRequest write => IsBelowLock(write.Op, write.DirEnt),
        TxnRequest transaction => transaction.Ops.All(op => op.Kv is not { } kv || IsBelowLock(kv.Verb, kv.DirEnt)),
        _ => false,
    };

    private bool IsBelowLock(string op, DirEntry entry) =>
        !default(Demand).With(op, entry).HasData || store.Current.IsBelowLockFolder(entry.Key);

    private Reservation ReserveExactly(long bytes, long limit, WriteKind kind)
    {
        long size;
        lock (_gate)
        {
            // A write is published before it is released, so this order counts it at least once.
            long reserved = Volatile.Read(ref _reserved);
            ClusterState state = store.Current;
            size = Measure(state);
            (ulong, ulong, long) period = (consensus.Status.Term, state.LastRestoreIndex(watches: null), limit);
            _lockSpaceStart = Math.Max(limit, period == _period ? Math.Min(_lockSpaceStart, size) : size);
            if (period != _period) (_period, _firstSize) = (period, size);
            if (size + reserved + bytes <= GetMaxSize(limit, kind)) return Grant(bytes);
        }

        metrics.IncrCounter("kvs.store.rejected");
        if (_rejectionLog.ShouldLog()) LogRejected(logger, size, KvStoreSize.MeasureHistory(store.Current), limit);
        return new Reservation(quota: null, bytes: 0, KvLimits.DescribeFullStore(limit));
    }

    private long GetMaxSize(long limit, WriteKind kind)
    {
        long lockSpace = limit / LockSpaceDivisor;
        // Each election grants that space again, so new locks could otherwise exhaust the memory.
        long ceiling = Math.Max(Math.Max(limit, budget.KvStoreBytes) + lockSpace, _firstSize + budget.KvLockBytesPerTerm);
        return kind switch
        {
            WriteKind.Lock => Math.Min(_lockSpaceStart + lockSpace, ceiling),
            WriteKind.BelowLock => Math.Max(limit + (lockSpace / 2), _lockSpaceStart + Math.Min(lockSpace / 2, BelowLockBytesPerTerm)),
            _ => limit,
        };
    }

    private Reservation Grant(long bytes)
    {
        Interlocked.Add(ref _reserved, bytes);
        return new Reservation(this, bytes, error: null);
    }

    [LoggerMessage(7810, LogLevel.Error,
        "KV store is full, rejecting writes that grow it; add memory, raise " + LimitConfig.KvMaxStoreSizeKey
        + ", or delete keys or history: bytes={Bytes} history_bytes={HistoryBytes} limit={Limit}")]
    private static partial void LogRejected(ILogger logger, long bytes, long historyBytes, long limit);

    /// <summary>Determines how far a write may exceed the limit.</summary>
    private enum WriteKind
    {
        Data,
        BelowLock,
        Lock,
    }

    /// <summary>The space of one write. Must be disposed exactly once, after the write was applied or has failed.</summary>
    public readonly struct Reservation(KvStoreQuota? quota, long bytes, string? error) : IDisposable
    {
        /// <summary>Why the write must not be proposed; null if it may.</summary>
        public string? Error => error;

        public void Dispose()
        {
            if (quota is not null) Interlocked.Add(ref quota._reserved, -bytes);
        }
    }

    /// <summary>What a request shows about the entries that it stores.</summary>
    /// <param name="MaxBytes">The upper bound of the growth; 0 if the request only reads or deletes.</param>
    /// <param name="HasData">Whether an entry is neither a lock nor the state of a semaphore.</param>
    /// <param name="HasLargeValue">Whether a value exceeds <see cref="LockValueMax"/>.</param>
    /// <param name="DeletionBytes">The history that its recursive deletes add.</param>
    private readonly record struct Demand(long MaxBytes, bool HasData, bool HasLargeValue, long DeletionBytes = 0)
    {
        public Demand With(string op, DirEntry entry)
        {
            if (op is not (KvsOp.Set or KvsOp.Cas or KvsOp.Lock or KvsOp.Unlock)) return this;
            bool isLock = op is KvsOp.Lock or KvsOp.Unlock || (op == KvsOp.Cas && entry.Flags == KvLimits.SemaphoreFlags);
            bool isLarge = entry.Value?.Length > LockValueMax;
            return new(MaxBytes + KvStoreSize.GetMaxGrowth(entry), HasData || !isLock, HasLargeValue || isLarge, DeletionBytes);
        }
    }
}

using System.Runtime.InteropServices;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Runs conflicting writes in the order of their arrival, so that each is authorized against the records that it changes. A write has a
/// lock on each of its records (<see cref="WriteConflicts"/>) from before its authorization until it is applied. It takes all locks
/// together, so writes cannot deadlock. A write without a conflict neither waits nor allocates. Thread safe.
/// </summary>
internal sealed class WriteOrder(StateStore store)
{
    private const int Exclusive = -1;
    private const int PooledMax = 1024;

    /// <summary>The claims of a larger write are not reused, because their table never shrinks.</summary>
    private const int PooledRecordsMax = 16;

    private static readonly Comparer<Waiter> ByArrival = Comparer<Waiter>.Create(static (a, b) => a.Arrival.CompareTo(b.Arrival));

    private readonly Lock _gate = new();
    private readonly DefaultObjectPool<RecordClaims> _pool = new(new DefaultPooledObjectPolicy<RecordClaims>(), PooledMax);

    /// <summary>For each locked record, the number of shared locks, or <see cref="Exclusive"/>.</summary>
    private readonly Dictionary<int, int> _locks = [];

    /// <summary>For each record, the waiting writes that later writes must not overtake. No queue is empty.</summary>
    private readonly Dictionary<int, SortedSet<Waiter>> _queues = [];

    /// <summary>The waiting writes that the start or end of a turn may have unblocked.</summary>
    private readonly SortedSet<Waiter> _candidates = new(ByArrival);

    private TaskCompletionSource? _drained;
    private long _arrivals;

    /// <summary>Waits until all earlier writes that conflict with a request have ended.</summary>
    public ValueTask<Turn> WaitAsync(object request)
    {
        RecordClaims claims = _pool.Get();
        lock (_gate)
        {
            if (TryLock(request, claims, ++_arrivals)) return new(new Turn(this, claims, waiter: null));
            var waiter = new Waiter(request, claims, _arrivals);
            Enqueue(waiter);
            return new(waiter.Task);
        }
    }

    /// <summary>Completes when no record is locked. The caller must stop new writes first.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
            return _locks.Count == 0 ? Task.CompletedTask : (_drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>A write's records depend on the state, so each attempt finds them again, in a state that has all ended writes.</summary>
    private bool TryLock(object request, RecordClaims claims, long arrival)
    {
        WriteConflicts.Find(request, store.Current, claims);
        foreach ((int record, ClaimMode mode) in claims)
        {
            if (IsBlocked(record, mode, arrival)) return false;
        }

        foreach ((int record, ClaimMode mode) in claims)
            _locks[record] = mode == ClaimMode.Replace ? Exclusive : _locks.GetValueOrDefault(record) + 1;
        return true;
    }

    private bool IsBlocked(int record, ClaimMode mode, long arrival) =>
        (_locks.TryGetValue(record, out int holders) && (mode == ClaimMode.Replace || holders == Exclusive))
        || FindFirst(record)?.Arrival < arrival;

    private Waiter? FindFirst(int record) => _queues.GetValueOrDefault(record)?.Min;

    /// <summary>A write does not queue for a record that it could read now, so that it does not delay the record's other readers.</summary>
    private void Enqueue(Waiter waiter)
    {
        foreach ((int record, ClaimMode mode) in waiter.Claims)
        {
            if (mode == ClaimMode.Read && !IsBlocked(record, mode, waiter.Arrival)) continue;
            (CollectionsMarshal.GetValueRefOrAddDefault(_queues, record, out _) ??= new(ByArrival)).Add(waiter);
            waiter.Queues.Add(record);
        }
    }

    private void Release(RecordClaims claims)
    {
        lock (_gate)
        {
            foreach ((int record, ClaimMode mode) in claims)
            {
                if (mode != ClaimMode.Replace && --_locks[record] > 0) continue;
                _locks.Remove(record);
                if (FindFirst(record) is { } first) _candidates.Add(first);
            }

            RetryCandidates();
            if (_locks.Count == 0) Interlocked.Exchange(ref _drained, null)?.SetResult();
        }

        if (claims.Count <= PooledRecordsMax) _pool.Return(claims);
    }

    private void Dequeue(Waiter waiter)
    {
        lock (_gate)
        {
            UpdateQueues(waiter, isWaiting: false);
            RetryCandidates();
        }
    }

    /// <summary>A write that gets its locks stays in its queues until it has started, so that it is proposed before later writes.</summary>
    private void RetryCandidates()
    {
        while (_candidates.Min is { } waiter)
        {
            _candidates.Remove(waiter);
            if (waiter.Task.IsCompleted) continue;
            if (TryLock(waiter.Request, waiter.Claims, waiter.Arrival)) waiter.SetResult(new Turn(this, waiter.Claims, waiter));
            else UpdateQueues(waiter, isWaiting: true);
        }
    }

    /// <summary>Moves a write to the queues of its current claims, or to none. Each successor that is then first is a candidate.</summary>
    private void UpdateQueues(Waiter waiter, bool isWaiting)
    {
        List<int> previous = waiter.Queues;
        waiter.Queues = [];
        foreach (int record in previous)
        {
            _queues[record].Remove(waiter);
            if (_queues[record].Count == 0) _queues.Remove(record);
        }

        if (isWaiting) Enqueue(waiter);
        foreach (int record in previous)
        {
            if (FindFirst(record) is { } first && first.Arrival > waiter.Arrival) _candidates.Add(first);
        }
    }

    /// <summary>The locks of one write. Must be disposed exactly once, after the write was applied or has failed.</summary>
    /// <param name="waiter">Null if the write has not waited.</param>
    public readonly struct Turn(WriteOrder? order, RecordClaims claims, Waiter? waiter) : IDisposable
    {
        /// <summary>Reports that the write is proposed, so that the writes that can share its locks need not wait for its end.</summary>
        public void MarkStarted()
        {
            if (waiter is not null) order?.Dequeue(waiter);
        }

        public void Dispose()
        {
            MarkStarted();
            order?.Release(claims);
        }
    }

    internal sealed class Waiter(object request, RecordClaims claims, long arrival)
        : TaskCompletionSource<Turn>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public object Request => request;

        public RecordClaims Claims => claims;

        public long Arrival => arrival;

        /// <summary>The records in whose queues the write waits.</summary>
        public List<int> Queues { get; set; } = [];
    }
}

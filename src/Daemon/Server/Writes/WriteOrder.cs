using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Acl;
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
    private const int PooledMax = 1024;

    /// <summary>The claims of a larger write are not reused, because their table never shrinks.</summary>
    private const int PooledRecordsMax = 16;

    private static readonly Comparer<Waiter> ByArrival = Comparer<Waiter>.Create(static (a, b) => a.Arrival.CompareTo(b.Arrival));

    private readonly Lock _gate = new();
    private readonly DefaultObjectPool<RecordClaims> _pool = new(new DefaultPooledObjectPolicy<RecordClaims>(), PooledMax);

    /// <summary>The records that have a holder.</summary>
    private readonly Dictionary<long, RecordLock> _locks = [];

    /// <summary>For each record, the waiting writes that later writes must not overtake. No queue is empty.</summary>
    private readonly Dictionary<long, SortedSet<Waiter>> _queues = [];

    /// <summary>The waiting writes that the start or end of a turn may have unblocked.</summary>
    private readonly SortedSet<Waiter> _candidates = new(ByArrival);

    private TaskCompletionSource? _drained;
    private long _arrivals;

    /// <summary>Waits until all earlier writes that conflict with a request have ended.</summary>
    /// <param name="authorizer">The caller's permissions, which decide whether the write can share a lock.</param>
    public ValueTask<Turn> WaitAsync(object request, Authorizer authorizer)
    {
        RecordClaims claims = _pool.Get();
        lock (_gate)
        {
            if (TryLock(request, authorizer, claims, ++_arrivals)) return new(new Turn(this, claims, waiter: null));
            var waiter = new Waiter(request, authorizer, claims, _arrivals);
            Enqueue(waiter, retained: []);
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
    private bool TryLock(object request, Authorizer authorizer, RecordClaims claims, long arrival)
    {
        WriteConflicts.Find(request, authorizer, store.Current, claims);
        foreach ((long record, Claim claim) in claims)
        {
            if (IsBlocked(record, claim, arrival)) return false;
        }

        foreach ((long record, Claim claim) in claims) _locks[record] = _locks.GetValueOrDefault(record).With(claim);
        return true;
    }

    private bool IsBlocked(long record, Claim claim, long arrival) =>
        (_locks.TryGetValue(record, out RecordLock held) && !held.Admits(claim)) || FindFirst(record)?.Arrival < arrival;

    private Waiter? FindFirst(long record) => _queues.GetValueOrDefault(record)?.Min;

    /// <summary>A write does not queue for a record that it could read now, so that it does not delay the record's other readers.</summary>
    /// <param name="retained">The records for which it queues nevertheless.</param>
    private void Enqueue(Waiter waiter, List<long> retained)
    {
        foreach ((long record, Claim claim) in waiter.Claims)
        {
            if (claim.Mode == ClaimMode.Read && !IsBlocked(record, claim, waiter.Arrival) && !retained.Contains(record)) continue;
            (CollectionsMarshal.GetValueRefOrAddDefault(_queues, record, out _) ??= new(ByArrival)).Add(waiter);
            waiter.Queues.Add(record);
        }
    }

    private void Release(RecordClaims claims)
    {
        lock (_gate)
        {
            foreach ((long record, _) in claims)
            {
                ref RecordLock held = ref CollectionsMarshal.GetValueRefOrNullRef(_locks, record);
                held = held with { Holders = held.Holders - 1 };
                if (held.Holders > 0) continue;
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
            if (TryLock(waiter.Request, waiter.Authorizer, waiter.Claims, waiter.Arrival))
                waiter.SetResult(new Turn(this, waiter.Claims, waiter));
            else UpdateQueues(waiter, isWaiting: true);
        }
    }

    /// <summary>Moves a write to the queues of its current claims, or to none. Each successor that is then first is a candidate.</summary>
    private void UpdateQueues(Waiter waiter, bool isWaiting)
    {
        List<long> previous = waiter.Queues;
        waiter.Queues = [];
        foreach (long record in previous)
        {
            _queues[record].Remove(waiter);
            if (_queues[record].Count == 0) _queues.Remove(record);
        }

        // Only the first retry gives up places. Otherwise the writers of two records that it reads could overtake it in turn, forever.
        if (isWaiting) Enqueue(waiter, retained: waiter.WasRetried ? previous : []);
        waiter.WasRetried = true;
        foreach (long record in previous)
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

    internal sealed class Waiter(object request, Authorizer authorizer, RecordClaims claims, long arrival)
        : TaskCompletionSource<Turn>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public object Request => request;

        public Authorizer Authorizer => authorizer;

        public RecordClaims Claims => claims;

        public long Arrival => arrival;

        /// <summary>The records in whose queues the write waits.</summary>
        public List<long> Queues { get; set; } = [];

        public bool WasRetried { get; set; }
    }
}

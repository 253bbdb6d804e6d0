using System.Runtime.InteropServices;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Runs conflicting writes in the order of their arrival, so that each is authorized against the records that it changes. A write has a
/// read or write lock on each of its records (<see cref="WriteConflicts"/>) from before its authorization until it is applied. It takes all
/// locks together, so writes cannot deadlock. A write without a conflict neither waits nor allocates. Thread safe.
/// </summary>
internal sealed class WriteOrder(StateStore store)
{
    private const int WriteLock = -1;
    private const int PooledMax = 1024;

    /// <summary>The claims of a larger write are not reused, because their table never shrinks.</summary>
    private const int PooledRecordsMax = 16;

    private static readonly Comparer<Waiter> ByArrival = Comparer<Waiter>.Create(static (a, b) => a.Arrival.CompareTo(b.Arrival));

    private readonly Lock _gate = new();
    private readonly DefaultObjectPool<RecordClaims> _pool = new(new DefaultPooledObjectPolicy<RecordClaims>(), PooledMax);

    /// <summary>For each locked record, the number of its readers, or <see cref="WriteLock"/>.</summary>
    private readonly Dictionary<int, int> _locks = [];

    /// <summary>For each record, the waiting writes that later writes must not overtake. No queue is empty.</summary>
    private readonly Dictionary<int, SortedSet<Waiter>> _queues = [];

    /// <summary>The waiting writes that the end of a turn may have unblocked.</summary>
    private readonly SortedSet<Waiter> _candidates = new(ByArrival);

    private TaskCompletionSource? _drained;
    private long _arrivals;

    /// <summary>Waits until all earlier writes that conflict with a request have ended.</summary>
    public ValueTask<Turn> WaitAsync(object request)
    {
        RecordClaims claims = _pool.Get();
        lock (_gate)
        {
            if (TryLock(request, claims, ++_arrivals)) return new(new Turn(this, claims));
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
        foreach ((int record, bool isWrite) in claims)
        {
            if (IsBlocked(record, isWrite, arrival)) return false;
        }

        foreach ((int record, bool isWrite) in claims) _locks[record] = isWrite ? WriteLock : _locks.GetValueOrDefault(record) + 1;
        return true;
    }

    private bool IsBlocked(int record, bool isWrite, long arrival) =>
        (_locks.TryGetValue(record, out int readers) && (isWrite || readers == WriteLock)) || FindFirst(record)?.Arrival < arrival;

    private Waiter? FindFirst(int record) => _queues.GetValueOrDefault(record)?.Min;

    /// <summary>A write does not queue for a record that it could read now, so that it does not delay the record's other readers.</summary>
    private void Enqueue(Waiter waiter)
    {
        foreach ((int record, bool isWrite) in waiter.Claims)
        {
            if (!isWrite && !IsBlocked(record, isWrite, waiter.Arrival)) continue;
            (CollectionsMarshal.GetValueRefOrAddDefault(_queues, record, out _) ??= new(ByArrival)).Add(waiter);
            waiter.Queues.Add(record);
        }
    }

    private void Release(RecordClaims claims)
    {
        lock (_gate)
        {
            foreach ((int record, bool isWrite) in claims)
            {
                if (!isWrite && --_locks[record] > 0) continue;
                _locks.Remove(record);
                if (FindFirst(record) is { } first) _candidates.Add(first);
            }

            while (_candidates.Min is { } candidate) Retry(candidate);
            if (_locks.Count == 0) Interlocked.Exchange(ref _drained, null)?.SetResult();
        }

        if (claims.Count <= PooledRecordsMax) _pool.Return(claims);
    }

    /// <summary>Starts a waiting write, or queues it again. Its successor in each queue that it leaves becomes a candidate.</summary>
    private void Retry(Waiter waiter)
    {
        _candidates.Remove(waiter);
        List<int> previous = waiter.Queues;
        waiter.Queues = [];
        foreach (int record in previous)
        {
            _queues[record].Remove(waiter);
            if (_queues[record].Count == 0) _queues.Remove(record);
        }

        if (TryLock(waiter.Request, waiter.Claims, waiter.Arrival)) waiter.SetResult(new Turn(this, waiter.Claims));
        else Enqueue(waiter);
        foreach (int record in previous)
        {
            if (FindFirst(record) is { } first && first.Arrival > waiter.Arrival) _candidates.Add(first);
        }
    }

    /// <summary>The locks of one write. Must be disposed exactly once, after the write was applied or has failed.</summary>
    public readonly struct Turn(WriteOrder? order, RecordClaims claims) : IDisposable
    {
        public void Dispose() => order?.Release(claims);
    }

    private sealed class Waiter(object request, RecordClaims claims, long arrival)
        : TaskCompletionSource<Turn>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public object Request => request;

        public RecordClaims Claims => claims;

        public long Arrival => arrival;

        /// <summary>The records in whose queues the write waits.</summary>
        public List<int> Queues { get; set; } = [];
    }
}

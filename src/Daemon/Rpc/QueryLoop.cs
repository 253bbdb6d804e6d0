using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Repeats a query until it is stopped, and decides when the next query starts and which index it waits for. <see cref="FollowAsync"/> runs
/// a blocking query. A caller whose position is more than an index loops over <see cref="NextAsync"/> instead, and must follow each
/// query with <see cref="Fail"/> or <see cref="Pace"/>. Not thread safe.
/// </summary>
internal sealed class QueryLoop(BackoffPolicy backoff, TimeProvider time, CancellationToken stop)
{
    /// <summary>How often in a row a query may return early without a change, as it does in a restore or when its server stops.</summary>
    private const int EarlyResultsMax = 3;

    /// <summary>The shortest interval between queries that return no change, in case a server does not block.</summary>
    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(1);

    private TimeSpan _delay;
    private long _startedAt;
    private int _earlyResults;
    private bool _isThrottled;

    /// <summary>Completes when the delay is skipped; null if there is no delay.</summary>
    private TaskCompletionSource? _skipped;

    /// <summary>The index that the next query of <see cref="FollowAsync"/> waits for; 0 if it must not block.</summary>
    public ulong Index { get; set; }

    /// <summary>The number of consecutive failures.</summary>
    public int Failures { get; private set; }

    /// <summary>Whether a result with a lower index, as after a snapshot restore, is followed by a query that does not block.</summary>
    public bool RereadsAfterRollback { get; init; }

    /// <summary>The delay after each result; null to query again immediately.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>A condition that is polled before each query until it holds.</summary>
    public (Func<bool> Holds, TimeSpan PollInterval)? Precondition { get; init; }

    private TimeSpan RestOfInterval => s_minInterval - time.GetElapsedTime(_startedAt);

    /// <param name="query">Sends the query with the given index.</param>
    /// <param name="apply">Handles a result. Returns null, or an error that counts as a failure of the query.</param>
    /// <param name="report">Handles a failure, which <see cref="Failures"/> already includes.</param>
    public async Task FollowAsync<T>(
        Func<ulong, ValueTask<RpcResult<T>>> query, Func<RpcResult<T>, ValueTask<string?>> apply, Action<string> report)
    {
        while (await NextAsync())
        {
            RpcResult<T> reply = await query(Index);
            if (stop.IsCancellationRequested) return;
            if ((reply.Error ?? await apply(reply)) is { } error)
            {
                Fail();
                if (!stop.IsCancellationRequested) report(error);
                continue;
            }

            ResetBackoff();
            // A query with the index 0 would not block.
            ulong next = Math.Max(reply.Meta.Index, 1);
            Delay(Interval ?? TimeSpan.Zero);
            if (Interval is null && next == Index) Throttle();
            Index = next < Index && RereadsAfterRollback ? 0 : next;
        }
    }

    /// <summary>Waits until the next query is due. Returns false once the loop is stopped.</summary>
    public async ValueTask<bool> NextAsync()
    {
        if (_skipped is not null) await _skipped.Task.WaitAtMostAsync(_delay, time, stop);
        _skipped = null;
        if (_isThrottled && RestOfInterval is { Ticks: > 0 } rest) await time.SleepAsync(rest, stop);
        _isThrottled = false;
        // A local query returns synchronously for as long as its result keeps changing, which would hold up the other woken queries.
        if (WorkBatch.IsOpen && Thread.CurrentThread.IsThreadPoolThread)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stop.IsCancellationRequested && Precondition is var (holds, interval) && !holds()) await time.SleepAsync(interval, stop);
        _startedAt = time.GetTimestamp();
        return !stop.IsCancellationRequested;
    }

    /// <summary>Records the end of a query that should have blocked. Throttles the loop if its queries keep returning early.</summary>
    public void Pace(bool hasChanged)
    {
        _earlyResults = hasChanged || RestOfInterval <= TimeSpan.Zero ? 0 : Math.Min(_earlyResults, EarlyResultsMax) + 1;
        if (_earlyResults > EarlyResultsMax) Throttle();
    }

    /// <summary>Starts the next query no earlier than a second after the last. <see cref="SkipDelay"/> does not shorten this.</summary>
    public void Throttle() => _isThrottled = true;

    /// <summary>Delays the next query by the backoff, and returns <see cref="Failures"/>.</summary>
    public int Fail()
    {
        Delay(backoff.GetDelay(++Failures, Random.Shared.NextDouble()));
        return Failures;
    }

    public void ResetBackoff() => Failures = 0;

    /// <summary>Sets the delay before the next query.</summary>
    public void Delay(TimeSpan delay) =>
        (_delay, _skipped) = (delay, delay > TimeSpan.Zero ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null);

    /// <summary>
    /// Ends the current delay. Another thread may call this. Unless a lock also guards <see cref="Delay"/>, that call may miss a delay
    /// that is just beginning.
    /// </summary>
    public void SkipDelay() => _skipped?.TrySetResult();
}

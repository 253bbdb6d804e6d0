using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Confirms a follower's state for the blocking queries that it serves. Queries that arrive or wake during a round share the next round,
/// and only this loop retries while there is no leader. It also runs rounds while all queries are parked, because a follower that is cut
/// off or lags would never wake them. Thread safe.
/// </summary>
/// <param name="hold">How long rounds may fail before the queries fail.</param>
internal sealed class ReadIndexLoop(ReadIndexCaller caller, LeaderRoute route, TimeSpan hold, TimeProvider time)
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The timeout of waits that only an event ends.</summary>
    private static readonly TimeSpan s_idleWait = TimeSpan.FromHours(1);

    private static readonly ReadVerdict s_canceled = ReadVerdict.Fail(RpcErrors.MakingCallPrefix + RpcErrors.Canceled);
    private static readonly ReadVerdict s_stopped = ReadVerdict.Fail(RpcErrors.NoLeader);

    private readonly ChangeSignal _requests = new(route.Timers), _verdicts = new(route.Timers);
    private volatile Eviction _eviction = new(new CancellationTokenSource());

    /// <summary>The latest error, once rounds have failed for the hold timeout.</summary>
    private volatile string? _outage;

    private volatile bool _isStopped;
    private bool _isRoundRequested;
    private long _startedRound, _confirmedRound, _forwardedRound;
    private int _queries;

    /// <inheritdoc cref="ReadIndexCaller.MustForward"/>
    public bool MustForward => caller.MustForward;

    /// <summary>Ends the waits of the queries that are parked now.</summary>
    public Eviction NextEviction => _eviction;

    private bool HasQueries => Volatile.Read(ref _queries) > 0;

    /// <summary>Counts a query, from before its first confirmation until <see cref="RemoveQuery"/>.</summary>
    public void AddQuery() => Interlocked.Increment(ref _queries);

    public void RemoveQuery() => Interlocked.Decrement(ref _queries);

    /// <summary>Waits for the verdict of a round that starts after this call.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ReadVerdict> ConfirmAsync(CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested) return s_canceled;
        long round = Volatile.Read(ref _startedRound) + 1;
        if (!Interlocked.Exchange(ref _isRoundRequested, true)) _requests.Raise();
        var held = new HoldTimer(hold, time);
        while (true)
        {
            ulong seen = _verdicts.Version;
            if (cancellation.IsCancellationRequested) return s_canceled;
            if (Volatile.Read(ref _confirmedRound) >= round) return ReadVerdict.Confirmed;
            if (Volatile.Read(ref _forwardedRound) >= round) return ReadVerdict.Forward;
            if (_isStopped) return s_stopped;
            // A slow leader is no outage: like a forwarded query, this one waits for its reply.
            bool isOver = held.IsOver;
            if (isOver && _outage is { } error) return ReadVerdict.Fail(error);
            await _verdicts.WaitAsync(seen, isOver ? s_idleWait : held.Left, cancellation);
        }
    }

    /// <summary>Runs the loop. After <paramref name="stop"/>, a change of the route must interrupt the round in flight.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            ulong seen = _requests.Version;
            if (!Volatile.Read(ref _isRoundRequested)) await _requests.WaitAsync(seen, HasQueries ? s_checkInterval : s_idleWait, stop);
            await ReachVerdictAsync(stop);
        }
    }

    /// <summary>Fails all queries, now and later.</summary>
    public void Stop()
    {
        _isStopped = true;
        Evict(s_stopped);
        _verdicts.Raise();
    }

    /// <summary>Runs rounds until one succeeds, or no query is left.</summary>
    private async ValueTask ReachVerdictAsync(CancellationToken stop)
    {
        HoldTimer? failing = null;
        while (true)
        {
            ulong seen = route.Changes.Version;
            Interlocked.Exchange(ref _isRoundRequested, false);
            if (!HasQueries || stop.IsCancellationRequested) break;
            long round = Interlocked.Increment(ref _startedRound);
            if (await caller.RunAsync(seen) is not { } verdict) continue;
            if (verdict.Error is null)
            {
                Complete(round, verdict);
                break;
            }

            HoldTimer held = failing ??= new HoldTimer(hold, time);
            TimeSpan left = held.Left;
            if (left <= TimeSpan.Zero) ReportOutage(verdict);
            await route.Changes.WaitAsync(seen, left > TimeSpan.Zero && left < s_retryInterval ? left : s_retryInterval, stop);
        }

        _outage = null;
    }

    private void Complete(long round, ReadVerdict verdict)
    {
        Volatile.Write(ref verdict.IsConfirmed ? ref _confirmedRound : ref _forwardedRound, round);
        if (!verdict.IsConfirmed) Evict(verdict);
        _verdicts.Raise();
    }

    private void ReportOutage(ReadVerdict failure)
    {
        bool isNew = _outage is null;
        _outage = failure.Error;
        Evict(failure);
        if (isNew) _verdicts.Raise();
    }

    private void Evict(ReadVerdict verdict)
    {
        Eviction eviction = Interlocked.Exchange(ref _eviction, new Eviction(new CancellationTokenSource()));
        eviction.Verdict = verdict;
        _ = eviction.Source.CancelAsync();
    }

    /// <param name="Source">Canceled after <see cref="Verdict"/> is set.</param>
    internal sealed record Eviction(CancellationTokenSource Source)
    {
        public ReadVerdict Verdict { get; set; }
    }
}

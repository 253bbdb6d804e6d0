using System.Threading.Channels;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>
/// Schedules anti-entropy: periodic full syncs, a partial sync on each change, and no syncs while paused. A failed sync is retried as a
/// full sync, because the outcome of its last write is unknown. Thread safe.
/// </summary>
/// <param name="clusterSize">Returns the size of the LAN pool. Agents in larger clusters sync less often.</param>
internal sealed class StateSyncer(CatalogSync sync, SyncIntervals intervals, Func<int> clusterSize, TimeProvider time, ILogger logger)
{
    private const int ScaleThreshold = 128;

    /// <summary>
    /// How often a denied node is retried at the short interval. Just after a start, its token may not be created or replicated yet.
    /// </summary>
    private const int EarlyRetriesMax = 4;

    /// <summary>Limits the delay of a leave. The leader's periodic reconciliation undoes a write that takes longer.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(new BoundedChannelOptions(1)
    {
        FullMode = BoundedChannelFullMode.DropWrite,
        SingleReader = true,
    });

    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LogThrottle _failures = LogThrottle.OncePer(intervals.Retry, time);
    private volatile bool _hasSynced;
    private int _changesWanted;
    private int _fullWanted;
    private int _leaderWanted;
    private int _pauses;
    private int _earlyRetries;
    private volatile string? _rejection;

    /// <summary>The error of a partial sync that failed in an outage, until the next full sync starts.</summary>
    private volatile string? _outage;

    /// <summary>True if a change was signaled that the loop has not processed yet.</summary>
    internal bool IsChangeWaiting => Volatile.Read(ref _changesWanted) != 0;

    /// <summary>
    /// The error with which the servers rejected the last full sync as a whole; null if they accepted it or were unreachable.
    /// </summary>
    public string? Rejection => _rejection;

    /// <summary>Requests a partial sync after a local change.</summary>
    public void TriggerChanges() => Trigger(ref _changesWanted);

    /// <summary>Requests a full sync soon, after a new server was seen or a token changed.</summary>
    public void TriggerFull() => Trigger(ref _fullWanted);

    /// <summary>Requests a full sync with the leader's state, because a follower may not have installed a restored snapshot yet.</summary>
    public void TriggerFullFromLeader()
    {
        Volatile.Write(ref _leaderWanted, 1);
        TriggerFull();
    }

    /// <summary>Completes when the catalog has the agent's state for the first time, and no further sync is due.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Pauses syncing until the matching <see cref="Resume"/>.</summary>
    public void Pause() => Interlocked.Increment(ref _pauses);

    public void Resume()
    {
        if (Interlocked.Decrement(ref _pauses) == 0) TriggerChanges();
    }

    /// <summary>Runs a partial sync immediately, for callers that need their change in the catalog before they respond.</summary>
    public async Task SyncChangesNowAsync(CancellationToken cancellation)
    {
        if (await sync.SyncChangesAsync(cancellation).ConfigureAwait(false) is not { } error) return;
        LogLevel level = GetLevel(error);
        logger.PartialSyncFailed(level, error);
        if (!CatalogRejection.IsOutage(error)) return;
        _outage = error;
        Trigger(ref _leaderWanted);
    }

    /// <summary>Ends syncing permanently. Call it before the agent leaves, because any write would register its node again.</summary>
    public async Task CloseAsync()
    {
        using var timeout = new CancellationTokenSource(s_closeTimeout, time);
        await sync.CloseAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Runs the sync loop until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        logger.StartedSyncer();
        try
        {
            TimeSpan delay = TimeSpan.Zero;
            while (true)
            {
                await SyncChangesUntilFullAsync(delay, stop).ConfigureAwait(false);
                delay = GetDelayAfter(await SyncFullAsync(stop).ConfigureAwait(false));
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The agent is shutting down.
        }
    }

    /// <summary>Returns the factor by which the random stagger is scaled for the cluster size.</summary>
    internal static int Scale(int members) =>
        members <= ScaleThreshold ? 1 : (int)Math.Ceiling(Math.Log2(members) - Math.Log2(ScaleThreshold)) + 1;

    private async Task<string?> SyncFullAsync(CancellationToken stop)
    {
        // This full sync covers all changes up to this point.
        Volatile.Write(ref _fullWanted, 0);
        _outage = null;
        bool allowStale = Interlocked.Exchange(ref _leaderWanted, 0) == 0;
        string? error = await sync.SyncFullAsync(stop, allowStale).ConfigureAwait(false);
        _rejection = error is null || CatalogRejection.IsOutage(error) ? null : error;
        if (error is null)
        {
            _hasSynced = true;
            _failures.Reset();
            return null;
        }

        if (!allowStale) Volatile.Write(ref _leaderWanted, 1);
        // Services and checks have their own tokens, so their changes do not depend on the agent token.
        if (RpcErrors.IsAclDenied(error)) TriggerChanges();
        LogLevel level = GetLevel(error);
        if (_failures.ShouldLog(error)) logger.FullSyncFailed(level, error);
        return error;
    }

    /// <summary>An agent that starts before its cluster has formed is healthy.</summary>
    private LogLevel GetLevel(string error) => !_hasSynced && RpcErrors.IsNoCluster(error) ? LogLevel.Warning : LogLevel.Error;

    /// <summary>Returns the time from a sync with this result to the next full sync.</summary>
    private TimeSpan GetDelayAfter(string? error)
    {
        if (error is not null)
        {
            return CatalogRejection.IsOutage(error) && !CatalogRejection.IsOverload(error)
                ? intervals.GetOutageDelay(clusterSize(), Random.Shared.NextDouble()) : Stagger(intervals.Retry);
        }

        bool retriesEarly = _earlyRetries < EarlyRetriesMax && sync.IsNodeDenied;
        if (retriesEarly) _earlyRetries++;
        return Stagger(retriesEarly ? intervals.Retry : intervals.Full);
    }

    /// <summary>Runs partial syncs until a full sync is due: after the period, or earlier after a request or a failure.</summary>
    private async Task SyncChangesUntilFullAsync(TimeSpan period, CancellationToken stop)
    {
        long start = time.GetTimestamp();
        // Each delay is drawn once. The shortest of many draws would no longer spread the agents.
        TimeSpan? requested = null, retry = null;
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            TimeSpan now = time.GetElapsedTime(start);
            if (Volatile.Read(ref _fullWanted) != 0) requested ??= now + RandomPart(intervals.ServerUp);
            if (_outage is { } error) retry ??= now + GetDelayAfter(error);
            if (requested < period) period = requested.Value;
            if (retry < period) period = retry.Value;
            if (now >= period && Volatile.Read(ref _pauses) == 0) return;
            if (Interlocked.Exchange(ref _changesWanted, 0) != 0)
            {
                // Until the first comparison, a restored result could overwrite a newer one in the catalog.
                if (_hasSynced && Volatile.Read(ref _pauses) == 0) await SyncChangesNowAsync(stop).ConfigureAwait(false);
                continue;
            }

            if (_hasSynced && requested is null) _settled.TrySetResult();
            // Resume signals a change, so an overdue full sync runs as soon as the pause ends.
            if (!await WaitAsync(now < period ? period - now : Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false)) period = now;
        }
    }

    /// <summary>Waits for a trigger. Returns false after the timeout.</summary>
    private async Task<bool> WaitAsync(TimeSpan wait, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(wait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            await _wake.Reader.ReadAsync(either.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return false;
        }
    }

    private TimeSpan Stagger(TimeSpan period) => period + RandomPart(period);

    private TimeSpan RandomPart(TimeSpan period) => period * (Scale(clusterSize()) * Random.Shared.NextDouble());

    private void Trigger(ref int wanted)
    {
        Volatile.Write(ref wanted, 1);
        _wake.Writer.TryWrite(true);
    }
}

using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>
/// The anti-entropy intervals. Each wait is the base interval plus a random stagger of up to the base interval times the cluster's scale
/// factor.
/// </summary>
internal sealed record SyncIntervals
{
    /// <summary>The interval between full syncs.</summary>
    public TimeSpan Full { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The retry interval after a failed full sync.</summary>
    public TimeSpan Retry { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The maximum random delay after a new server is seen, before scaling.</summary>
    public TimeSpan ServerUp { get; init; } = TimeSpan.FromSeconds(3);
}

/// <summary>Schedules anti-entropy: periodic full syncs, a partial sync on each change, and no syncs while paused. Thread safe.</summary>
/// <param name="clusterSize">Returns the size of the LAN pool. Agents in larger clusters sync less often.</param>
internal sealed class StateSyncer(CatalogSync sync, SyncIntervals intervals, Func<int> clusterSize, TimeProvider time, ILogger logger)
{
    private const int ScaleThreshold = 128;

    /// <summary>
    /// How often a denied node is retried at the short interval. Just after a start, its token may not be created or replicated yet.
    /// </summary>
    private const int EarlyRetriesMax = 4;

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(new BoundedChannelOptions(1)
    {
        FullMode = BoundedChannelFullMode.DropWrite,
        SingleReader = true,
    });

    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasSynced;
    private int _changesWanted;
    private int _fullWanted;
    private int _leaderWanted;
    private int _pauses;
    private int _earlyRetries;
    private volatile string? _rejection;

    private enum Event
    {
        Timer,
        Full,
        Changes,
    }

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
    }

    /// <summary>Runs the sync loop until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        logger.StartedSyncer();
        try
        {
            while (true)
            {
                while (true)
                {
                    // Resume signals a change, which wakes this loop, so an overdue full sync runs as soon as the pause ends.
                    bool paused = Volatile.Read(ref _pauses) > 0;
                    if (!paused && await TrySyncFullAsync(stop).ConfigureAwait(false)) break;
                    Event retry = await WaitAsync(Stagger(intervals.Retry), withChanges: paused, stop).ConfigureAwait(false);
                    if (retry == Event.Full) await DelayAfterServerUpAsync(stop).ConfigureAwait(false);
                }

                await SyncChangesUntilFullAsync(stop).ConfigureAwait(false);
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

    private async Task<bool> TrySyncFullAsync(CancellationToken stop)
    {
        // This full sync covers all changes up to this point.
        Volatile.Write(ref _fullWanted, 0);
        bool allowStale = Interlocked.Exchange(ref _leaderWanted, 0) == 0;
        string? error = await sync.SyncFullAsync(stop, allowStale).ConfigureAwait(false);
        _rejection = error is null || CatalogRejection.IsOutage(error) ? null : error;
        _hasSynced |= error is null;
        if (error is null) return true;
        LogLevel level = GetLevel(error);
        logger.FullSyncFailed(level, error);
        return false;
    }

    /// <summary>An agent that starts before its cluster has formed is healthy.</summary>
    private LogLevel GetLevel(string error) => !_hasSynced && RpcErrors.IsNoCluster(error) ? LogLevel.Warning : LogLevel.Error;

    private async Task SyncChangesUntilFullAsync(CancellationToken stop)
    {
        long start = time.GetTimestamp();
        bool retriesEarly = _earlyRetries < EarlyRetriesMax && sync.IsNodeDenied;
        if (retriesEarly) _earlyRetries++;
        TimeSpan period = Stagger(retriesEarly ? intervals.Retry : intervals.Full);
        while (true)
        {
            switch (await WaitAsync(period - time.GetElapsedTime(start), withChanges: true, stop).ConfigureAwait(false))
            {
                case Event.Timer:
                    return;
                case Event.Full:
                    await DelayAfterServerUpAsync(stop).ConfigureAwait(false);
                    return;
                default:
                    if (Volatile.Read(ref _pauses) == 0) await SyncChangesNowAsync(stop).ConfigureAwait(false);
                    break;
            }
        }
    }

    private async Task<Event> WaitAsync(TimeSpan wait, bool withChanges, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        while (true)
        {
            if (Interlocked.Exchange(ref _fullWanted, 0) != 0) return Event.Full;
            if (withChanges && Interlocked.Exchange(ref _changesWanted, 0) != 0) return Event.Changes;
            if (_hasSynced) _settled.TrySetResult();
            try
            {
                await _wake.Reader.ReadAsync(either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                return Event.Timer;
            }
        }
    }

    private Task DelayAfterServerUpAsync(CancellationToken stop) => Task.Delay(RandomPart(intervals.ServerUp), time, stop);

    private TimeSpan Stagger(TimeSpan period) => period + RandomPart(period);

    private TimeSpan RandomPart(TimeSpan period) => period * (Scale(clusterSize()) * Random.Shared.NextDouble());

    private void Trigger(ref int wanted)
    {
        Volatile.Write(ref wanted, 1);
        _wake.Writer.TryWrite(true);
    }
}

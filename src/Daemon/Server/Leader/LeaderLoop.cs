using System.Diagnostics;
using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Runs the leader's work. After a barrier confirms leadership, it starts the timers and leader routines, enables consistent reads, and
/// reconciles the catalog and Raft configuration with each member that changes, and with all members every minute. Losing leadership
/// cancels all of this work. A server that fails to establish leadership transfers it after <see cref="HandOverDelay"/>.
/// </summary>
/// <param name="routines">Additional leader routines, in start order.</param>
/// <param name="readiness">Records whether leadership is established.</param>
internal sealed class LeaderLoop(
    IConsensus consensus,
    SessionTimers sessions,
    TombstoneReaper tombstones,
    MemberReconciler members,
    TimeProvider time,
    ILogger logger,
    IMetrics? metrics = null,
    IReadOnlyList<ILeaderRoutine>? routines = null,
    ServerReadiness? readiness = null) : IAsyncDisposable
{
    /// <summary>
    /// Limits the rate of elections if every leader fails. It is shorter than the default <c>rpc_hold_timeout</c>, so that RPCs can still
    /// wait for the next leader.
    /// </summary>
    public static readonly TimeSpan HandOverDelay = TimeSpan.FromSeconds(3);

    private const int TransferAttempts = 3;
    private const string NotReestablished = "leadership could not be re-established";

    private static readonly TimeSpan ReconcileInterval = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromMinutes(2);

    private readonly Channel<LeaderEvent> _events =
        Channel.CreateUnbounded<LeaderEvent>(new UnboundedChannelOptions { SingleReader = true });
    private readonly ChangedMembers _changed = new();
    private readonly IMetrics _metrics = metrics ?? NoMetrics.Instance;
    private readonly IReadOnlyList<ILeaderRoutine> _routines = routines ?? [];
    private readonly ServerReadiness _readiness = readiness ?? new();
    private readonly CancellationTokenSource _stop = new();
    private readonly BackgroundTask _task = new("leader loop", time, logger);
    private readonly Lock _gate = new();
    private readonly long _started = time.GetTimestamp();
    private CancellationTokenSource? _leadership;

    /// <summary>The leadership that the loop is working on. A restarted loop resumes it, because its event was already consumed.</summary>
    private CancellationToken? _unfinished;

    /// <summary>Whether this server is the leader and has applied all log entries from earlier terms.</summary>
    public bool ConsistentReadReady => _readiness.IsEstablished;

    /// <summary>A monotonic clock.</summary>
    private TimeSpan Clock => time.GetElapsedTime(_started);

    /// <summary>
    /// Raised when this server is elected, before it has established leadership, and again after a snapshot restore. Both make the agents
    /// compare their registrations with the catalog.
    /// </summary>
    public event Action? Elected;

    public void Start()
    {
        consensus.LeadershipChanged += OnLeadershipChanged;
        if (consensus.Status.Role == RaftRole.Leader) OnLeadershipChanged(isLeader: true);
        _task.StartOnThreadPool(RunAsync, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        consensus.LeadershipChanged -= OnLeadershipChanged;
        await _stop.CancelAsync();
        await _task.StopAsync();
        _events.Writer.TryComplete();
        while (_events.Reader.TryRead(out LeaderEvent late)) late.Done?.TrySetResult(RaftErrors.Shutdown);
        EndLeadership();
        _stop.Dispose();
    }

    /// <summary>Re-establishes leadership after a snapshot restore, so that the timers and the catalog match the restored state.</summary>
    /// <returns>An error message, or null on success.</returns>
    public async ValueTask<string?> ReestablishAsync(CancellationToken cancellation)
    {
        var done = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_events.Writer.TryWrite(new LeaderEvent(LeaderEventKind.Reestablish, done))) return RaftErrors.Shutdown;
        return await done.Task.WaitAsync(cancellation);
    }

    /// <summary>Queues a member for reconciliation with the catalog, if this server is the leader. Does not block.</summary>
    /// <param name="isReap">Whether the member was reaped from the pool.</param>
    public void OnMemberChanged(Member member, bool isReap)
    {
        if (consensus.Status.Role == RaftRole.Leader && _changed.Add(new ChangedMember(member, isReap)))
            _events.Writer.TryWrite(new LeaderEvent(LeaderEventKind.MembersChanged));
    }

    private void OnLeadershipChanged(bool isLeader)
    {
        if (!isLeader)
        {
            EndLeadership();
            return;
        }

        lock (_gate)
        {
            if (_leadership is not null) return;
            _leadership = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            _events.Writer.TryWrite(new LeaderEvent(LeaderEventKind.Gained, Leadership: _leadership.Token));
        }
    }

    private void EndLeadership()
    {
        CancellationTokenSource? ended;
        lock (_gate) (ended, _leadership) = (_leadership, null);
        // Cancel outside the lock, because continuations run synchronously.
        ended?.Cancel();
        ended?.Dispose();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            if (_unfinished is { } leadership) await LeadAsync(leadership);
            _unfinished = null;
            LeaderEvent next = await _events.Reader.ReadAsync(stop);
            // The next leader starts with all members.
            if (next.Kind == LeaderEventKind.MembersChanged) _changed.TakeAll();
            next.Done?.TrySetResult(RaftErrors.NotLeader);
            if (next.Kind == LeaderEventKind.Gained) _unfinished = next.Leadership;
        }
    }

    /// <summary>Runs the leader's work until leadership ends, then stops the leader routines.</summary>
    private async Task LeadAsync(CancellationToken leadership)
    {
        ServerLog.LeadershipAcquired(logger);
        RaiseElected();
        try
        {
            while (!await TryWorkAsync(leadership)) await Task.Delay(RetryInterval, time, leadership);
        }
        catch (OperationCanceledException) when (leadership.IsCancellationRequested)
        {
            // Losing leadership cancels the work; this is the normal exit.
        }

        if (!_stop.IsCancellationRequested) ServerLog.LeadershipLost(logger);
    }

    private void RaiseElected()
    {
        try
        {
            Elected?.Invoke();
        }
        catch (Exception ex)
        {
            BackgroundTask.LogFailure(logger, ex, "leader announcement");
        }
    }

    /// <summary>
    /// Returns false after an unexpected exception, so that the caller retries instead of leading without the leader routines.
    /// </summary>
    private async Task<bool> TryWorkAsync(CancellationToken leadership)
    {
        try
        {
            await WorkAsync(leadership);
            return true;
        }
        catch (Exception ex) when (ex is not OperationCanceledException || !leadership.IsCancellationRequested)
        {
            ServerLog.LeaderWorkFailed(logger, ex);
            return false;
        }
        finally
        {
            await RevokeAsync();
        }
    }

    /// <summary>Runs the main loop. Returns if leadership was transferred, and throws if it was lost.</summary>
    private async Task WorkAsync(CancellationToken leadership)
    {
        bool established = false;
        TimeSpan due = Clock;
        TaskCompletionSource<string?>? reestablished = null;
        try
        {
            while (true)
            {
                if (Clock >= due)
                {
                    TakeOver outcome = await TakeOverAsync(established, leadership);
                    if (outcome == TakeOver.HandedOver) return;
                    established = outcome == TakeOver.Done || (outcome == TakeOver.Waiting && established);
                    if (established && reestablished is not null) RaiseElected();
                    reestablished?.TrySetResult(established ? null : NotReestablished);
                    reestablished = null;
                    due = Clock + (established ? ReconcileInterval : RetryInterval);
                }

                LeaderEvent next = await NextEventAsync(due - Clock, leadership);
                IEnumerable<ChangedMember> changes = next.Kind == LeaderEventKind.MembersChanged ? _changed.TakeAll() : [];
                if (next.Kind == LeaderEventKind.Reestablish)
                {
                    await RevokeAsync();
                    established = false;
                    reestablished = next.Done;
                    due = Clock;
                }
                else if (established)
                {
                    await MaintainAsync(async () => await members.ReconcileAsync(changes, leadership), leadership);
                    await MaintainAsync(async () => await tombstones.RunAsync(), leadership);
                }
            }
        }
        finally
        {
            reestablished?.TrySetResult(RaftErrors.NotLeader);
        }
    }

    /// <summary>Waits for a barrier, establishes leadership if necessary, and reconciles all members with the catalog.</summary>
    private async Task<TakeOver> TakeOverAsync(bool established, CancellationToken leadership)
    {
        long start = Stopwatch.GetTimestamp();
        if (await BarrierAsync(leadership) is { } late)
        {
            leadership.ThrowIfCancellationRequested();
            ServerLog.BarrierFailed(logger, late);
            return TakeOver.Waiting;
        }

        _metrics.MeasureSince("leader.barrier", start);
        if (!established && await EstablishAsync(leadership) is { } error)
        {
            leadership.ThrowIfCancellationRequested();
            ServerLog.EstablishFailed(logger, error);
            await RevokeAsync();
            // A successful restore waits until this server has re-established leadership.
            if (RaftErrors.IsSnapshotRestored(error)) return TakeOver.Failed;
            await Task.Delay(HandOverDelay, time, leadership);
            return await HandOverAsync(leadership) ? TakeOver.HandedOver : TakeOver.Failed;
        }

        start = Stopwatch.GetTimestamp();
        await MaintainAsync(async () => await members.ReconcileAsync(leadership), leadership);
        _metrics.MeasureSince("leader.reconcile", start);
        return TakeOver.Done;
    }

    /// <summary>Runs periodic work. An exception does not revoke leadership, because the same data would cause it again.</summary>
    private async Task MaintainAsync(Func<Task> work, CancellationToken leadership)
    {
        try
        {
            await work();
        }
        catch (Exception ex) when (!leadership.IsCancellationRequested)
        {
            BackgroundTask.LogFailure(logger, ex, "leader maintenance");
        }
    }

    private async Task<string?> BarrierAsync(CancellationToken leadership)
    {
        using var limit = new CancellationTokenSource(BarrierTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(leadership, limit.Token);
        try
        {
            return (await consensus.BarrierAsync(either.Token)).Error;
        }
        catch (OperationCanceledException) when (!leadership.IsCancellationRequested)
        {
            return RaftErrors.EnqueueTimeout;
        }
    }

    private async Task<string?> EstablishAsync(CancellationToken leadership)
    {
        long start = Stopwatch.GetTimestamp();
        tombstones.Start(consensus.Status.LastLogIndex);
        sessions.Start();
        foreach (ILeaderRoutine routine in _routines)
        {
            if (await routine.StartAsync(leadership) is { } error) return error;
        }

        _readiness.IsEstablished = true;
        ServerLog.Established(logger, Stopwatch.GetElapsedTime(start));
        return null;
    }

    /// <summary>Stops every routine and the session timers, even if stopping one routine throws.</summary>
    private async ValueTask RevokeAsync()
    {
        _readiness.IsEstablished = false;
        for (int i = _routines.Count - 1; i >= 0; i--)
        {
            try
            {
                await _routines[i].StopAsync();
            }
            catch (Exception ex)
            {
                BackgroundTask.LogFailure(logger, ex, "leader routine shutdown");
            }
        }

        sessions.Stop();
    }

    private async Task<bool> HandOverAsync(CancellationToken leadership)
    {
        for (int attempt = 0; attempt < TransferAttempts; attempt++)
        {
            if (await consensus.TransferLeadershipAsync(cancellation: leadership) is not { } error)
            {
                ServerLog.LeadershipHandedOver(logger, attempt, TransferAttempts);
                return true;
            }

            ServerLog.HandOverFailed(logger, attempt, TransferAttempts, error);
        }

        ServerLog.NotHandedOver(logger, $"failed to transfer leadership in {TransferAttempts} attempts");
        return false;
    }

    private async ValueTask<LeaderEvent> NextEventAsync(TimeSpan untilDue, CancellationToken leadership)
    {
        TimeSpan delay = untilDue < TombstoneReaper.Granularity ? untilDue : TombstoneReaper.Granularity;
        if (delay < TimeSpan.Zero) delay = TimeSpan.Zero;
        using var tick = new CancellationTokenSource(delay, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(leadership, tick.Token);
        try
        {
            return await _events.Reader.ReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!leadership.IsCancellationRequested)
        {
            return default;
        }
    }

    private enum TakeOver
    {
        /// <summary>The barrier failed; nothing has changed.</summary>
        Waiting,
        Done,
        Failed,
        HandedOver,
    }
}

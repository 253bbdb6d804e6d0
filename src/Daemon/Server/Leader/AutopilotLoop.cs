using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Runs autopilot on the leader: checks server health, promotes new servers to voters and removes dead servers. <see cref="State"/> and
/// <see cref="RemoveServerAsync"/> are thread safe; the other members are called by the leader loop.
/// </summary>
internal sealed class AutopilotLoop(
    IConsensus consensus,
    PoolServers pool,
    AutopilotPolicies policies,
    ServerStatsFetcher stats,
    ServerMembership membership,
    AutopilotIntervals intervals,
    TimeProvider time,
    IMetrics metrics,
    ILogger logger) : IAutopilot, ILeaderRoutine
{
    /// <summary>Minimum update interval for a healthy single-server cluster, whose state does not change on its own.</summary>
    private static readonly TimeSpan s_quietUpdate = TimeSpan.FromMilliseconds(500);

    private readonly BackgroundTask _task = new("autopilot", time, logger);
    private readonly long _started = time.GetTimestamp();

    /// <summary>Signals that an update found a server to promote or demote, so that the change need not wait for a round.</summary>
    private readonly Channel<bool> _suffrageRequests =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private AutopilotState _state = AutopilotState.None;

    public AutopilotState State => Volatile.Read(ref _state);

    /// <summary>A monotonic clock.</summary>
    private TimeSpan Clock => time.GetElapsedTime(_started);

    public ValueTask<string?> RemoveServerAsync(string serverId) => membership.RemoveServerAsync(serverId);

    /// <summary>Sets the gauges to NaN, their value on every server that is not the leader.</summary>
    public void ReportUnknown()
    {
        metrics.SetGauge("autopilot.healthy", double.NaN);
        metrics.SetGauge("autopilot.failure_tolerance", double.NaN);
        metrics.SetGauge("autopilot.healthy_read_replicas", double.NaN);
    }

    /// <inheritdoc/>
    /// <remarks>Resets the state left from an earlier term as leader.</remarks>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        // Store the autopilot configuration up front, in case the first update is slow.
        await policies.GetAsync();
        while (membership.PruneRequests.TryRead(out _))
        {
            // Discard requests from an earlier term as leader.
        }

        _task.Start([stop => Task.Run(() => UpdateHealthAsync(stop), stop), ReconcileAsync, PromoteAsync, PruneAsync], leadership);
        AutopilotLog.Running(logger);
        return null;
    }

    /// <inheritdoc/>
    public async ValueTask StopAsync()
    {
        if (!_task.IsStarted) return;
        await _task.StopAsync();
        Volatile.Write(ref _state, AutopilotState.None);
        ReportUnknown();
        AutopilotLog.Stopped(logger);
    }

    private TimeSpan UpdateInterval =>
        State is { Healthy: true, Servers.Count: 1 } && intervals.Update < s_quietUpdate ? s_quietUpdate : intervals.Update;

    private async Task UpdateHealthAsync(CancellationToken stop)
    {
        AutopilotLog.UpdaterRunning(logger);
        await RepeatAsync(() => UpdateInterval, UpdateAsync, atOnce: true, stop);
        AutopilotLog.UpdaterStopped(logger);
    }

    private Task ReconcileAsync(CancellationToken stop) => RepeatAsync(
        () => intervals.Reconcile,
        async cancellation =>
        {
            if (await membership.PromoteAsync(State, Clock) is { } error) AutopilotLog.ReconcileFailed(logger, error);
            await PruneOnceAsync(cancellation);
        },
        atOnce: false,
        stop);

    private Task PromoteAsync(CancellationToken stop) => ServeAsync(_suffrageRequests.Reader, _ => ChangeSuffrageAsync(), stop);

    private async Task ChangeSuffrageAsync()
    {
        if (await policies.GetAsync() is not { } policy) return;
        if (await membership.PromoteAsync(PromotionRules.Stable(State, policy, Clock)) is { } error)
            AutopilotLog.ReconcileFailed(logger, error);
        if (await membership.DemoteAsync(State, policy) is { } failure) AutopilotLog.ReconcileFailed(logger, failure);
    }

    private Task PruneAsync(CancellationToken stop) => ServeAsync(membership.PruneRequests, PruneOnceAsync, stop);

    /// <summary>Runs an action once for each request.</summary>
    private async Task ServeAsync(ChannelReader<bool> requests, Func<CancellationToken, Task> action, CancellationToken stop)
    {
        try
        {
            await foreach (bool _ in requests.ReadAllAsync(stop)) await GuardAsync(action, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Leadership was lost.
        }
    }

    private async Task PruneOnceAsync(CancellationToken stop)
    {
        if (await membership.PruneAsync(stop) is { } error) AutopilotLog.PruneFailed(logger, error);
    }

    private async Task RepeatAsync(Func<TimeSpan> interval, Func<CancellationToken, Task> action, bool atOnce, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(interval(), time);
        try
        {
            if (atOnce) await GuardAsync(action, stop);
            while (await timer.WaitForNextTickAsync(stop))
            {
                await GuardAsync(action, stop);
                if (interval() is var next && next != timer.Period) timer.Period = next;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Leadership was lost.
        }
    }

    /// <summary>Runs an action and logs unexpected exceptions, so that they do not stop the loop.</summary>
    private async Task GuardAsync(Func<CancellationToken, Task> action, CancellationToken stop)
    {
        try
        {
            await action(stop);
        }
        catch (Exception ex) when (!stop.IsCancellationRequested)
        {
            AutopilotLog.WorkFailed(logger, ex);
        }
    }

    /// <summary>Polls all servers once and updates the autopilot state.</summary>
    private async Task UpdateAsync(CancellationToken stop)
    {
        (DateTimeOffset now, TimeSpan clock) = (time.GetUtcNow(), Clock);
        if (await policies.GetAsync() is not { } policy) return;
        ClusterConfiguration configuration = consensus.Configuration.Configuration;
        IReadOnlyList<PoolServer> servers = pool.Read();
        RaftStatus status = consensus.Status;
        if (status.Role != RaftRole.Leader) return;
        string self = status.LeaderId;
        ServerTags[] others = [.. servers.Where(s => s.Status != MemberStatus.Left && s.Tags.Id != self).Select(static s => s.Tags)];
        Dictionary<string, ServerProgress> reported = await stats.FetchAsync(others, intervals.Update / 2, stop);
        reported[self] = new ServerProgress(LastContactNs: 0, status.LastLogTerm, status.LastLogIndex);
        if (stop.IsCancellationRequested) return;
        AutopilotState next = HealthRules.Next(State, new AutopilotInputs(
            now, clock, policy, configuration, self, status.LastLogIndex, status.LastLogTerm,
            servers.ToDictionary(static s => s.Known.Id, static s => s.Known), reported));
        if (next.Leader.Length == 0)
        {
            AutopilotLog.StateFailed(logger, $"cannot detect the current leader server id from its address: {status.LeaderAddress}");
            return;
        }

        Volatile.Write(ref _state, next);
        if (next.Servers.Any(static s => s.AwaitsPromotion || s.AwaitsDemotion)) _suffrageRequests.Writer.TryWrite(true);
        metrics.SetGauge("autopilot.failure_tolerance", next.FailureTolerance);
        metrics.SetGauge("autopilot.healthy", next.Healthy ? 1 : 0);
        metrics.SetGauge("autopilot.healthy_read_replicas", next.Servers.Count(static s => s.Healthy && s.Server.IsReadReplica));
    }
}

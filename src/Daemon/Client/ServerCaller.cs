using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Sends an agent's RPCs to the first server in its datacenter's server list. When an RPC fails, that server moves to the end of the list,
/// so that the next RPC uses another server. Reads that do not block are hedged, and a busy agent sends the first attempt
/// to the leader where that saves forwarding (<see cref="LeaderShortcut"/>). A blocking query is resent when
/// <see cref="LagMonitor"/> leaves its server, and any RPC that is safe to repeat when <see cref="OverdueWatch"/> does. Thread safe.
/// </summary>
/// <param name="pool">Connections to the servers.</param>
/// <param name="servers">The known servers.</param>
/// <param name="limiter">Rate-limits this agent's RPCs; every attempt counts.</param>
/// <param name="hold">How long an RPC is retried while there is no leader.</param>
/// <param name="timers">Times the hedges and the deadlines.</param>
internal sealed class ServerCaller(
    RpcPool pool, ServerList servers, RpcLimiter limiter, TimeSpan hold, TimerWheel timers, TimeProvider time) : IServerFailover
{
    private static readonly TimeSpan s_holdTolerance = TimeSpan.FromMilliseconds(500);

    private readonly ReadHedger _hedger = new(pool, servers, limiter, timers);
    private readonly LeaderShortcut _shortcut = new(pool, servers, timers);
    private long _timeoutTicks;

    /// <summary>How long each attempt of an RPC may take, unless it is a blocking query; zero for no limit.</summary>
    public TimeSpan Timeout
    {
        get => new(Volatile.Read(ref _timeoutTicks));
        set => Volatile.Write(ref _timeoutTicks, value.Ticks);
    }

    /// <summary>Decides which writes get an ID; null to add none.</summary>
    public WriteIdSupport? WriteIds { get; init; }

    /// <summary>Called when a reply or its delay suggests that a server has lost contact with the leader. Must not block.</summary>
    public Action? LagSeen { get; init; }

    /// <summary>Sends an RPC. Failures are returned as results with Consul's error messages, never thrown.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        QueryRequest? read = method.AsRead(request);
        CancellationToken cancellation = read?.Cancellation ?? CancellationToken.None;
        bool isRepeatable = method.IsRepeatable(request);
        if (read is null && request is IIdentifiedWrite write && WriteIds?.NeedsId(write) == true)
            request = WriteRetry.AddId<TRequest>(write);
        var retry = new WriteRetry((request as IIdentifiedWrite)?.WriteId, time);
        HoldTimer held = retry.StartHold(hold);
        int unreached = 0, moves = 0;
        for (bool isFirst = true, wasMoved = false; ; isFirst = false, request = retry.Renew(request))
        {
            RpcServerAddress? leader = isFirst ? _shortcut.Choose(method, request) : null;
            if ((leader ?? Choose(read, isFirst)) is not { } server) return retry.Fail<TReply>(RpcErrors.NoServers);
            if (!limiter.TryStart() && !wasMoved) return retry.Fail<TReply>(RpcErrors.RateLimited);
            long sentAt = time.GetTimestamp();
            RpcDeadline? deadline = StartDeadline(read, cancellation);
            CancellationToken attempt = deadline?.Token ?? cancellation;
            using BlockingReads.Attempt? blocking =
                isRepeatable && read is { MinQueryIndex: > 0 } ? servers.BlockingReads.Register(server, cancellation) : null;
            CancellationToken watched = blocking?.Token ?? attempt;
            OverdueWatch? watch = moves < OverdueWatch.MovesMax && MayMove(method, request)
                ? OverdueWatch.Start(timers, this, server, onStranded: null, GetLongestWait(request), watched) : null;
            RpcResponse<RpcResult<TReply>> response = await (isRepeatable && read is { MinQueryIndex: 0, WasQueued: false }
                ? _hedger.CallAsync(server, method, request, attempt)
                : pool.CallAsync(server, method.Call, request, watch?.Token ?? watched));
            wasMoved = watch?.Finish(response.Outcome, watched) == true;
            bool timedOut = attempt.IsCancellationRequested && !cancellation.IsCancellationRequested;
            deadline?.Finish(timers);
            if (response.Error is not { } error)
            {
                if (read is not null && ServerLag.IsShownBy(server, read, response.Value.Meta)) LagSeen?.Invoke();
                return response.Value;
            }

            // The caller of a blocking query has left, which says nothing about the server.
            if (blocking is not null && cancellation.IsCancellationRequested) return retry.Fail<TReply>(error);
            if (wasMoved || blocking is { WasMoved: true })
            {
                moves++;
                retry.NoteAbandoned();
                request = held.Resume(request, sentAt, isOrderly: true);
                continue;
            }

            limiter.NoteFailed(server);
            // The server is healthy, and moving on would spread the flood to the next one.
            if (RpcErrors.IsClientOverload(error)) return retry.Fail<TReply>(error);
            servers.NotifyFailed(server);
            _shortcut.NoteFailed(server, response.Outcome, error);
            if (timedOut) return retry.Fail<TReply>(RpcDeadline.Error);
            bool lostLeader = isRepeatable && LostLeaderWhileBlocked(read!, error, sentAt);
            bool canRetry = retry.Allows(response.Outcome, error) || lostLeader || RpcErrors.IsRetryElsewhere(error)
                || RetryRule.AllowsInDatacenter(response.Outcome, isRepeatable, error)
                || (method.IsPromptRead(request) && RetryRule.IsLeaderRejection(error));
            if (cancellation.IsCancellationRequested || !canRetry) return retry.Fail<TReply>(error);
            if (lostLeader || RetryRule.IsInterrupted(response.Outcome, error))
                request = held.Resume(request, sentAt, response.IsPlannedStop);
            bool isUnreachable = response.Outcome == RpcOutcome.NotSent && leader is null && ++unreached >= servers.Count;
            if (held.IsOver || (isUnreachable && read is { IsUrgent: true })) return retry.Fail<TReply>(error);
            // After a connection failure, try the next server immediately; back off only when all have been tried.
            bool retriesNow = response.Outcome == RpcOutcome.NotSent ? !isUnreachable : isFirst && SkipsBackoff(server, read, error);
            if (!retriesNow) await held.BackOffAsync(cancellation);
            // A server that has joined since the first attempt could drop the ID.
            if (retry.HasId && WriteIds is { IsForwarded: false }) return retry.Fail<TReply>(error);
        }
    }

    /// <summary>Pings the other servers one at a time, so that a pause of one server causes few new connections.</summary>
    bool IServerFailover.TryLeave(RpcServerAddress server, Action? onStranded)
    {
        ServerLiveness liveness = pool.Liveness;
        // A server that has joined since the write was sent could drop its ID.
        if (WriteIds is { IsForwarded: false }) return false;
        if (!liveness.IsSilent(server))
        {
            // A server that is cut off from the leader replies to pings, but holds the RPC.
            servers.Overdue = server;
            LagSeen?.Invoke();
            return servers.Lagging.Contains(server) && servers.Head is { } head && head != server;
        }

        RpcServerAddress? next = servers.All.FirstOrDefault(other => other != server && !liveness.IsSilent(other));
        if (next is null || !liveness.IsResponsive(next)) return false;
        if (servers.IsInUse(server)) servers.Demote(server);
        if (servers.Head != next) servers.Reorder([next]);
        return true;
    }

    /// <summary>
    /// Selects the RPCs that are safe to repeat, but are not hedged. A server would have to reject the retry of a write that it redirects
    /// to the primary datacenter. Only the server knows when a blocking query without a wait time is due.
    /// </summary>
    private bool MayMove<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request) =>
        request is IIdentifiedWrite { WriteId: not null } write
            ? WriteIds is { } ids && ids.Covers(write) && !ids.MayBeRedirected(method, request)
            : method.IsRepeatable(request)
                && method.AsRead(request) is { MinQueryIndex: 0, WasQueued: true } or { MinQueryIndex: > 0, MaxQueryTime.Ticks: > 0 };

    private static TimeSpan GetLongestWait<TRequest>(TRequest request) =>
        request is QueryRequest { MinQueryIndex: > 0 } query ? query.LongestWait() : TimeSpan.Zero;

    /// <summary>
    /// Returns whether the first retry is immediate, as when a server stops. Blocking queries back off, because they all fail together.
    /// </summary>
    private bool SkipsBackoff(RpcServerAddress failed, QueryRequest? read, string error) => read is { IsUrgent: true }
        || (read is not { MinQueryIndex: > 0 } && servers.Head != failed
            && (RetryRule.IsServerSpecific(error) || RetryRule.IsLeaderRejection(error)));

    /// <summary>
    /// Returns whether a query had been blocking when its server lost the leader. It then gets a second hold timeout, because an election
    /// with default settings can take longer than one. A query that only waited for a leader fails after about one hold timeout.
    /// </summary>
    private bool LostLeaderWhileBlocked(QueryRequest read, string error, long sentAt) =>
        read.MinQueryIndex > 0 && RetryRule.IsServerSpecific(error) && time.GetElapsedTime(sentAt) > hold + s_holdTolerance;

    private RpcDeadline? StartDeadline(QueryRequest? read, CancellationToken cancellation) =>
        read is not { MinQueryIndex: > 0 } && Timeout is { Ticks: > 0 } timeout ? RpcDeadline.Start(timers, timeout, cancellation) : null;

    /// <summary>Only the first attempt of a stale read goes to a read replica, so its retries fall back to the voters.</summary>
    private RpcServerAddress? Choose(QueryRequest? read, bool isFirst)
    {
        IReadOnlyList<RpcServerAddress> order = isFirst && read is { AllowStale: true } ? servers.ForStaleReads : servers.All;
        RpcServerAddress? head = order is [var first, ..] ? first : null;
        if (read?.Affinity is not { } affinity) return head;
        bool isRetained = isFirst && affinity.Server is { } preferred && order.Contains(preferred);
        return isRetained ? affinity.Server : affinity.Server = head;
    }
}

using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Client.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Sends a client agent's RPCs to the first server of its <see cref="ServerList"/>, and reports what it saw to that list.
/// <see cref="FailedAttempt"/> decides what follows an error. Reads that do not block are hedged, and a busy agent sends the first attempt
/// to the leader where that saves forwarding (<see cref="LeaderShortcut"/>). Thread safe.
/// </summary>
/// <param name="pool">Connections to the servers.</param>
/// <param name="servers">The known servers.</param>
/// <param name="limiter">Rate-limits this agent's RPCs; every attempt counts.</param>
/// <param name="hold">How long an RPC is retried while there is no leader.</param>
/// <param name="timers">Times the hedges and the deadlines.</param>
/// <param name="hasConsulServers">See <see cref="ReadHedger"/>.</param>
internal sealed class ServerCaller(
    RpcPool pool, ServerList servers, RpcLimiter limiter, TimeSpan hold, TimerWheel timers, TimeProvider time,
    Func<bool>? hasConsulServers = null) : IServerFailover
{
    private static readonly TimeSpan s_holdTolerance = TimeSpan.FromMilliseconds(500);

    private readonly ReadHedger _hedger = new(pool, servers, limiter, timers, hasConsulServers);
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

    /// <summary>Whether a server has joined that could drop the ID of a write, so that its retry could apply it twice.</summary>
    private bool MayDropIds => WriteIds is { IsForwarded: false };

    /// <summary>Sends an RPC. Failures are returned as results with Consul's error messages, never thrown.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        if (request is IIdentifiedWrite write && method.AsRead(request) is null && WriteIds?.NeedsId(write) == true)
            request = WriteRetry.AddId<TRequest>(write);
        var retry = new WriteRetry((request as IIdentifiedWrite)?.WriteId, time);
        HoldTimer held = retry.StartHold(hold, method.GetExtraHolds(request));
        for (AttemptHistory history = default; ; request = retry.Renew(request))
        {
            if (Choose(method, request, history.IsFirst) is not { } server) return retry.Fail<TReply>(RpcErrors.NoServers);
            if (!limiter.TryStart() && history.LastStep != NextStep.Move) return retry.Fail<TReply>(RpcErrors.RateLimited);

            long sentAt = time.GetTimestamp();
            using AttemptScope scope = OpenScope(server, method, request, mayMove: history.Moves < OverdueWatch.MovesMax);
            RpcResponse<RpcResult<TReply>> response = await SendAsync(server, method, request, scope.Token);
            AttemptEnd end = scope.Finish(response.Outcome);
            if (response.IsSuccess) return Accept(server, method.AsRead(request), request as IIdentifiedWrite, response.Value);

            FailedAttempt failed = Describe(method, request, response, end, sentAt);
            Report(server, failed);
            NextStep step = history.Decide(failed with { HasOtherServer = servers.Head != server }, servers.Count);
            if (step == NextStep.Move) retry.NoteAbandoned();
            else retry.Record(failed.Outcome, failed.Error);
            if (failed.ResumesWait) request = held.Resume(request, sentAt, failed.IsOrderly);
            if (step == NextStep.Move) continue;

            string error = failed.Error;
            if (step == NextStep.Fail || held.IsOver) return retry.Fail<TReply>(error);
            if (step == NextStep.BackOff) await held.BackOffAsync(scope.Caller);
            if (retry.HasId && MayDropIds) return retry.Fail<TReply>(error);
        }
    }

    bool IServerFailover.TryLeave(RpcServerAddress server, Action? onStranded)
    {
        if (MayDropIds) return false;
        if (pool.Liveness.IsSilent(server))
        {
            servers.ReportSilence(server);
            return servers.HasBetter(server);
        }

        // A server that is cut off from the leader replies to pings, but holds the RPC. Only a probe shows that.
        servers.RequestProbe(server);
        // Behind a transfer, the probe cannot show that the server has recovered. The transfer ends, because new RPCs use the better one.
        return servers.HasBetter(server) && !pool.Liveness.MayHaveBacklog(server);
    }

    /// <summary>Only the first attempt goes to the leader or to a read replica, so that retries fall back to the preferred voter.</summary>
    private RpcServerAddress? Choose<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request, bool isFirst)
    {
        if (isFirst && _shortcut.Choose(method, request) is { } leader) return leader;
        QueryRequest? read = method.AsRead(request);
        IReadOnlyList<RpcServerAddress> order = isFirst && read is { AllowStale: true } ? servers.ForStaleReads : servers.All;
        RpcServerAddress? head = order is [var first, ..] ? first : null;
        if (read?.Affinity is not { } affinity) return head;
        bool isRetained = isFirst && affinity.Server is { } preferred && order.Contains(preferred);
        return isRetained ? affinity.Server : affinity.Server = head;
    }

    private AttemptScope OpenScope<TRequest, TReply>(
        RpcServerAddress server, ServiceMethod<TRequest, TReply> method, TRequest request, bool mayMove)
    {
        QueryRequest? read = method.AsRead(request);
        var scope = new AttemptScope(timers, read?.Cancellation ?? CancellationToken.None);
        if (read is not { MinQueryIndex: > 0 }) scope = scope.WithTimeout(Timeout);
        else if (method.IsRepeatable(request)) scope = scope.WithBlockingReads(servers.BlockingReads, server);
        if (!mayMove || !IsWatched(method, request)) return scope;
        return scope.WithOverdueWatch(this, server, read is { MinQueryIndex: > 0 } ? read.LongestWait() : TimeSpan.Zero);
    }

    /// <summary>
    /// Selects the RPCs that are safe to repeat, but are not hedged. A server would have to reject the retry of a write that it redirects
    /// to the primary datacenter. Only the server knows when a blocking query without a wait time is due.
    /// </summary>
    private bool IsWatched<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request) =>
        request is IIdentifiedWrite { WriteId: not null } write
            ? WriteIds is { } ids && ids.Covers(write) && !ids.MayBeRedirected(method, request)
            : method.IsRepeatable(request)
                && method.AsRead(request) is { MinQueryIndex: 0, WasQueued: true } or { MinQueryIndex: > 0, MaxQueryTime.Ticks: > 0 };

    private ValueTask<RpcResponse<RpcResult<TReply>>> SendAsync<TRequest, TReply>(
        RpcServerAddress server, ServiceMethod<TRequest, TReply> method, TRequest request, CancellationToken cancellation) =>
        method.IsPromptRead(request) && method.AsRead(request) is { WasQueued: false }
            ? _hedger.CallAsync(server, method, request, cancellation) : pool.CallAsync(server, method.Call, request, cancellation);

    private RpcResult<TReply> Accept<TReply>(
        RpcServerAddress server, QueryRequest? read, IIdentifiedWrite? write, in RpcResult<TReply> reply)
    {
        if (read is not null && ServerLag.IsShownBy(server, read, reply.Meta)) servers.RequestProbe(server);
        if (read is null && write is not null) WriteIds?.OnWritten(write, reply.Meta.Notices);
        return reply;
    }

    private FailedAttempt Describe<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, in RpcResponse<RpcResult<TReply>> response, AttemptEnd end,
        long sentAt) =>
        new(end, response.Outcome, end == AttemptEnd.TimedOut ? RpcDeadline.Error : response.Error!)
        {
            IsRepeatable = method.IsRepeatable(request),
            HasWriteId = request is IIdentifiedWrite { WriteId: not null },
            IsBlocking = method.AsRead(request) is { MinQueryIndex: > 0 },
            IsUrgent = method.AsRead(request) is { IsUrgent: true },
            OutlastedHold = time.GetElapsedTime(sentAt) > hold + s_holdTolerance,
            IsPlannedStop = response.IsPlannedStop,
        };

    private void Report(RpcServerAddress server, in FailedAttempt failed)
    {
        // Blocking queries often end because their callers leave.
        if (failed is { End: AttemptEnd.Moved } or { End: AttemptEnd.CallerLeft, IsBlocking: true }) return;
        limiter.NoteFailed(server);
        if (!failed.IsServerFailure) return;
        servers.ReportFailure(server);
        if (failed.Outcome == RpcOutcome.NotSent) servers.ReportSilence(server);
    }
}

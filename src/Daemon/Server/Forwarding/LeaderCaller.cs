using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Forwards RPCs to the current leader, and holds them while there is no leader. Implements all the retry rules for these RPCs. Thread
/// safe.
/// </summary>
/// <param name="pool">Connections to the other servers.</param>
/// <param name="hold">How long an RPC may wait for a leader and be retried.</param>
/// <param name="stopping">Cancelled when the server stops. The next change of the route then fails the RPCs waiting for a leader.</param>
internal sealed class LeaderCaller(LeaderRoute route, RpcPool pool, TimeSpan hold, TimeProvider time, CancellationToken stopping)
    : IServerFailover
{
    public LeaderRoute Route => route;

    private ForwardedQueryWatch Queries => field ??= new ForwardedQueryWatch(pool, this);

    /// <summary>Handles an RPC locally or forwards it to the leader.</summary>
    /// <param name="handler">The local handler.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> handler)
    {
        QueryRequest? read = method.AsRead(request);
        bool isRead = read is not null;
        bool isRepeatable = method.IsRepeatable(request);
        CancellationToken cancellation = read?.Cancellation ?? CancellationToken.None;
        var retry = new WriteRetry((request as IIdentifiedWrite)?.WriteId, time);
        HoldTimer held = retry.StartHold(hold, method.GetExtraHolds(request));
        for (int moves = 0; ; request = retry.Renew(request))
        {
            ulong seen = route.Changes.Version;
            RouteStep step = await route.NextConfirmedAsync(isRead);
            string? error = step.Error;
            long sentAt = time.GetTimestamp();
            if (step.IsHere)
            {
                RpcResult<TReply> result = await handler(request);
                if ((error = result.Error) is null) return result;
                if (NeedsNextLeader(method, request, error))
                    (error, request) = (RpcErrors.NoLeader, held.Resume(request, sentAt, isOrderly: true));
                else if (!retry.HasId) return result;
                else if (!retry.Allows(RpcOutcome.Rejected, error)) return retry.Fail<TReply>(error);
            }
            else if (step.Leader is { } leader)
            {
                bool mayMove = moves < OverdueWatch.MovesMax && (retry.HasId ? route.RetainsWriteResults : method.IsPromptRead(request));
                OverdueWatch? watch = mayMove
                    ? OverdueWatch.Start(pool.Timers, this, leader, onStranded: null, TimeSpan.Zero, cancellation) : null;
                using BlockingReads.Attempt? blocking = Queries.Register(leader, method, request);
                RpcResponse<RpcResult<TReply>> response =
                    await pool.CallAsync(leader, method.Call, request, blocking?.Token ?? watch?.Token ?? cancellation);
                if (watch?.Finish(response.Outcome, cancellation) ?? blocking?.WasCanceledByMove(response.Outcome) ?? false)
                {
                    moves++;
                    retry.NoteAbandoned();
                    request = held.Resume(request, sentAt, isOrderly: true);
                    continue;
                }

                if (response.IsSuccess) return response.Value;
                error = response.Error!;
                if (NeedsNextLeader(method, request, error))
                    (error, request) = (RpcErrors.NoLeader, held.Resume(request, sentAt, isOrderly: true));
                if (!retry.Allows(response.Outcome, error) && !RetryRule.AllowsInDatacenter(response.Outcome, isRepeatable, error))
                    return retry.Fail<TReply>(error);
                if (RetryRule.IsInterrupted(response.Outcome, error)) request = held.Resume(request, sentAt, response.IsPlannedStop);
            }

            if (!await WaitAsync(step, seen, held, cancellation)) return retry.Fail<TReply>(error!);
        }
    }

    /// <summary>
    /// Handles or forwards a write from an agent without a certificate. Servers accept such writes only on insecure RPC connections.
    /// </summary>
    public async ValueTask<RpcResult<TReply>> CallInsecureAsync<TRequest, TReply>(
        InsecureMethod<TRequest, TReply> method, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> handler)
    {
        var held = new HoldTimer(hold, time);
        RouteStep step;
        while (true)
        {
            ulong seen = route.Changes.Version;
            step = await route.NextConfirmedAsync(isRead: false);
            if (step.Error is not { } error) break;
            if (!await WaitAsync(step, seen, held, CancellationToken.None)) return RpcResult<TReply>.Fail(error);
        }

        if (step.Leader is not { } leader) return await handler(request);
        // No retry here: these agents retry their RPCs themselves.
        return await InsecureMethods.CallAsync(pool, leader, method, request, time, stopping);
    }

    /// <summary>Only a new leader can replace a silent one.</summary>
    bool IServerFailover.TryLeave(RpcServerAddress server, Action? onStranded) =>
        pool.Liveness.IsSilent(server) && route.Next(isRead: false) is { Error: null } step && step.Leader != server;

    /// <summary>
    /// Returns whether an RPC without an ID failed without an effect, because its server is losing leadership. A write that could carry an
    /// ID takes effect with one log entry. Other writes, such as a CA change, may have logged some entries before the rejected one.
    /// </summary>
    private static bool NeedsNextLeader<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request, string error) =>
        RetryRule.IsLeaderRejection(error) && (request is IIdentifiedWrite { WriteId: null } || method.IsRepeatable(request));

    /// <summary>
    /// Waits before the next attempt, until the route changes. An RPC that failed on its route is also retried after a backoff, because the
    /// same route may work again. Returns false if the RPC must fail instead.
    /// </summary>
    /// <param name="seen">The version of the route from before <paramref name="step"/> was chosen.</param>
    private async ValueTask<bool> WaitAsync(RouteStep step, ulong seen, HoldTimer held, CancellationToken cancellation)
    {
        if (step.IsFinal || held.IsOver || stopping.IsCancellationRequested) return false;
        if (step.Error is not null)
        {
            await route.Changes.WaitAsync(seen, held.Left, cancellation);
        }
        else
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, route.Changes.GetToken(seen));
            await held.BackOffAsync(ending.Token);
        }

        return !cancellation.IsCancellationRequested && !stopping.IsCancellationRequested;
    }
}

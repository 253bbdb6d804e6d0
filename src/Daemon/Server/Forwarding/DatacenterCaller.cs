using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Client.Core;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Forwards RPCs to a server in another datacenter, which handles them or forwards them to its leader. An RPC is retried on the next server
/// if it was definitely not delivered, or if it is a read whose connection broke or whose server is silent. Thread safe.
/// </summary>
/// <param name="pool">Connections to the other servers.</param>
/// <param name="hold">How long an RPC is retried after its first failure.</param>
/// <param name="isLocalToken">Whether a token is local to this datacenter.</param>
internal sealed class DatacenterCaller(
    IDatacenterRoutes routes, RpcPool pool, TimeSpan hold, Func<string, bool> isLocalToken, TimeProvider time, ILogger logger)
    : IServerFailover
{
    private readonly LogThrottle _failureLog = LogThrottle.OncePer(TimeSpan.FromSeconds(1), time);

    public IDatacenterRoutes Routes => routes;

    public Func<string, bool> IsLocalToken => isLocalToken;

    private ForwardedQueryWatch Queries => field ??= new ForwardedQueryWatch(pool, this) { TryLeaveLaggingAsync = TryLeaveLaggingAsync };

    /// <param name="datacenter">The target datacenter, which must not be the local datacenter.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, string datacenter)
    {
        CancellationToken cancellation = method.AsRead(request)?.Cancellation ?? CancellationToken.None;
        // Strip local tokens: the remote datacenter would reject an unknown token, but treats a request without a token as anonymous.
        var query = (IDatacenterRequest)request!;
        if (isLocalToken(query.Token)) request = (TRequest)query.WithoutToken();
        HoldTimer held = default;
        string? error = null;
        int extraHolds = method.GetExtraHolds(request);
        for (int tried = 0, moves = 0; ;)
        {
            RouteChoice choice = routes.Next(datacenter);
            // If the last server has just failed, its error is more informative than the error that no servers are left.
            if (choice.Server is not { } server) return RpcResult<TReply>.Fail(error ?? choice.Error!);
            long sentAt = time.GetTimestamp();
            Action? onStranded = (request as PreparedQueryExecuteRemoteRequest)?.OnSilence;
            OverdueWatch? watch = moves < OverdueWatch.MovesMax && method.IsPromptRead(request)
                ? OverdueWatch.Start(pool.Timers, this, server, onStranded, TimeSpan.Zero, cancellation) : null;
            using BlockingReads.Attempt? blocking = Queries.Register(server, method, request);
            RpcResponse<RpcResult<TReply>> response =
                await pool.CallAsync(server, method.Call, request, blocking?.Token ?? watch?.Token ?? cancellation);
            if (watch?.Finish(response.Outcome, cancellation) ?? blocking?.WasCanceledByMove(response.Outcome) ?? false)
            {
                moves++;
                request = HoldTimer.WithRemainingWait(request, time.GetElapsedTime(sentAt));
                continue;
            }

            if (response.IsSuccess) return response.Value;
            bool isFirstFailure = error is null;
            error = response.Error!;
            if (response.Outcome == RpcOutcome.Canceled) return RpcResult<TReply>.Fail(error);
            bool isReached = response.Outcome == RpcOutcome.Rejected;
            Note(server, method.Name, isReached, error);
            // A server that reports no leader has held the read for one timeout already.
            bool awaitsElection = extraHolds > 0 && RpcErrors.IsNoLeader(error);
            if (isFirstFailure) held = new HoldTimer(hold, time, extension: (awaitsElection ? extraHolds - 1 : extraHolds) * hold);
            bool mayRetry = awaitsElection || RetryRule.AllowsAcrossDatacenters(response.Outcome, method.IsRepeatable(request), error);
            if (held.IsOver || !mayRetry) return RpcResult<TReply>.Fail(error);
            tried = isReached && extraHolds > 0 ? 0 : tried + 1;
            // A server that replied has lost its route to the leader. Back off to give it time to recover.
            if (isReached) await held.BackOffAsync(cancellation);
            else if (tried >= choice.Servers) return RpcResult<TReply>.Fail(error);
            if (cancellation.IsCancellationRequested) return RpcResult<TReply>.Fail(error);
            request = HoldTimer.WithRemainingWait(request, time.GetElapsedTime(sentAt));
        }
    }

    /// <summary>Returns whether the overdue RPCs to a datacenter have found all its servers silent.</summary>
    public bool WasFoundSilent(string datacenter) =>
        routes.ListServers(datacenter) is { Count: > 0 } all && all.All(pool.Liveness.WasFoundSilent);

    /// <summary>Pings all servers of the datacenter together, so that its loss is known as early as the loss of one server.</summary>
    bool IServerFailover.TryLeave(RpcServerAddress server, Action? onStranded)
    {
        IReadOnlyList<RpcServerAddress> all = routes.ListServers(server.Datacenter);
        int silent = all.Count(pool.Liveness.IsSilent);
        if (!pool.Liveness.IsSilent(server)) return false;
        if (silent == all.Count) onStranded?.Invoke();
        return TryPrefer(all.FirstOrDefault(pool.Liveness.IsResponsive));
    }

    /// <summary>A datacenter without any current server keeps its queries, because stale results are better than none.</summary>
    private async Task<bool> TryLeaveLaggingAsync(RpcServerAddress server)
    {
        RpcServerAddress[] others = [.. routes.ListServers(server.Datacenter).Where(other => other != server)];
        if (others.Length == 0 || !(await ServerLag.ProbeAsync(pool, server) > LocalRoute.LagMax)) return false;
        TimeSpan?[] lags = await Task.WhenAll(others.Select(other => ServerLag.ProbeAsync(pool, other)));
        return TryPrefer(others.Where((_, index) => lags[index] <= LocalRoute.LagMax).FirstOrDefault());
    }

    private bool TryPrefer(RpcServerAddress? next)
    {
        if (next is null) return false;
        foreach (RpcServerAddress passedOver in routes.ListServers(next.Datacenter).TakeWhile(other => other != next))
            routes.NotifyUnable(passedOver);
        return true;
    }

    private void Note(RpcServerAddress server, string method, bool isReached, string error)
    {
        if (!isReached)
        {
            routes.NotifyFailed(server);
            if (_failureLog.ShouldLog()) ForwardingLog.DatacenterCallFailed(logger, server.EndPoint, server.Datacenter, method, error);
        }
        else if (RetryRule.IsServerSpecific(error))
        {
            routes.NotifyUnable(server);
        }
    }
}

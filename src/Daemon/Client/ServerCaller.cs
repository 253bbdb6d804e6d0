using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Sends an agent's RPCs to the first server in its datacenter's server list. When an RPC fails, that server moves to the end of the list,
/// so that the next RPC uses another server. Reads that do not block are hedged. Thread safe.
/// </summary>
/// <param name="pool">Connections to the servers.</param>
/// <param name="servers">The known servers.</param>
/// <param name="limiter">Rate-limits this agent's RPCs; every attempt counts.</param>
/// <param name="hold">How long an RPC is retried while there is no leader.</param>
/// <param name="timers">Times the hedges.</param>
internal sealed class ServerCaller(
    RpcPool pool, ServerList servers, RpcLimiter limiter, TimeSpan hold, TimerWheel timers, TimeProvider time)
{
    private static readonly TimeSpan s_holdTolerance = TimeSpan.FromMilliseconds(500);

    private readonly ReadHedger _hedger = new(pool, servers, limiter, timers);

    /// <summary>Sends an RPC. Failures are returned as results with Consul's error messages, never thrown.</summary>
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        QueryRequest? read = method.AsRead(request);
        CancellationToken cancellation = read?.Cancellation ?? CancellationToken.None;
        bool isRepeatable = method.IsRepeatable(request);
        var held = new HoldTimer(hold, time);
        int unreached = 0;
        for (bool isFirst = true; ; isFirst = false)
        {
            if (Choose(read?.Affinity, isFirst) is not { } server) return RpcResult<TReply>.Fail(RpcErrors.NoServers);
            if (!limiter.TryStart()) return RpcResult<TReply>.Fail(RpcErrors.RateLimited);
            long sentAt = time.GetTimestamp();
            RpcResponse<RpcResult<TReply>> response = await (isRepeatable && read!.MinQueryIndex == 0
                ? _hedger.CallAsync(server, method, request, cancellation) : pool.CallAsync(server, method.Call, request, cancellation));
            if (response.Error is not { } error) return response.Value;
            limiter.NoteFailed(server);
            servers.NotifyFailed(server);
            bool lostLeader = isRepeatable && LostLeaderWhileBlocked(read!, error, sentAt);
            bool canRetry = lostLeader || RetryRule.AllowsInDatacenter(response.Outcome, isRepeatable, error);
            if (cancellation.IsCancellationRequested || !canRetry) return RpcResult<TReply>.Fail(error);
            if (lostLeader || RetryRule.IsInterrupted(response.Outcome, error)) request = held.Resume(request, sentAt);
            bool isUnreachable = response.Outcome == RpcOutcome.NotSent && ++unreached >= servers.Count;
            if (held.IsOver || (isUnreachable && read is { IsUrgent: true })) return RpcResult<TReply>.Fail(error);
            // After a connection failure, try the next server immediately; back off only when all have been tried.
            bool retriesNow = response.Outcome == RpcOutcome.NotSent ? !isUnreachable : isFirst && read is { IsUrgent: true };
            if (!retriesNow) await held.PauseAsync(cancellation);
        }
    }

    /// <summary>
    /// Returns whether a query had been blocking when its server lost the leader. It then gets a second hold timeout, because an election
    /// with default settings can take longer than one. A query that only waited for a leader fails after about one hold timeout.
    /// </summary>
    private bool LostLeaderWhileBlocked(QueryRequest read, string error, long sentAt) =>
        read.MinQueryIndex > 0 && RetryRule.IsServerSpecific(error) && time.GetElapsedTime(sentAt) > hold + s_holdTolerance;

    private RpcServerAddress? Choose(ServerAffinity? affinity, bool isFirst)
    {
        if (affinity is null) return servers.Head;
        bool isKept = isFirst && affinity.Server is { } preferred && servers.All.Contains(preferred);
        return isKept ? affinity.Server : affinity.Server = servers.Head;
    }
}

using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Sends an agent's RPCs to the first server in its datacenter's server list. When an RPC fails, that server moves to the end of the list,
/// so that the next RPC uses another server. Thread safe.
/// </summary>
/// <param name="pool">Connections to the servers.</param>
/// <param name="servers">The known servers.</param>
/// <param name="limiter">Rate-limits this agent's RPCs; every attempt counts.</param>
/// <param name="hold">How long an RPC is retried while there is no leader.</param>
internal sealed class ServerCaller(RpcPool pool, ServerList servers, RpcLimiter limiter, TimeSpan hold, TimeProvider time)
{
    /// <summary>Sends an RPC. Failures are returned as results with Consul's error messages, never thrown.</summary>
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        QueryRequest? read = method.AsRead(request);
        CancellationToken cancellation = read?.Cancellation ?? CancellationToken.None;
        var held = new HoldTimer(hold, time);
        int unreached = 0;
        while (true)
        {
            if (servers.Head is not { } server) return RpcResult<TReply>.Fail(RpcErrors.NoServers);
            if (!limiter.TryStart()) return RpcResult<TReply>.Fail(RpcErrors.RateLimited);
            RpcResponse<RpcResult<TReply>> response = await pool.CallAsync(server, method.Call, request, cancellation);
            if (response.Error is not { } error) return response.Value;
            limiter.NoteFailed(server);
            servers.NotifyFailed(server);
            bool isSent = response.Outcome != RpcOutcome.NotSent;
            bool canRetry = RetryRule.AllowsInDatacenter(response.Outcome, method.IsRepeatable(request), error);
            if (cancellation.IsCancellationRequested || !canRetry || held.IsOver) return RpcResult<TReply>.Fail(error);
            // After a connection failure, try the next server immediately; back off only when all have been tried.
            if (isSent || ++unreached >= servers.Count) await held.PauseAsync(cancellation);
        }
    }
}

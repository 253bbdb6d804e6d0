using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Sends an agent's calls to one server of its datacenter: the head of the list, which moves to the tail when a call fails,
/// so that the next one meets another server. Thread safe.
/// </summary>
/// <param name="pool">Connections to the servers.</param>
/// <param name="servers">Which servers there are.</param>
/// <param name="limiter">Bounds the calls that this agent starts; every try counts.</param>
/// <param name="hold">For how long a call is repeated while there is no leader.</param>
internal sealed class ServerCaller(RpcPool pool, ServerList servers, RpcLimiter limiter, TimeSpan hold, TimeProvider time)
{
    /// <summary>Failures are results with the texts of the reference, never exceptions.</summary>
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
            // A call that never left certainly changed nothing. It is over all the same when this agent ends.
            bool isSent = response.Outcome != RpcOutcome.NotSent;
            bool canRepeat = isSent
                ? RpcErrors.CanRetry(isRead: read is not null, error)
                : !error.EndsWith(RpcErrors.PoolShutdown, StringComparison.Ordinal);
            if (cancellation.IsCancellationRequested || !canRepeat || held.IsOver) return RpcResult<TReply>.Fail(error);
            // The next server may well be there; waiting is for when all have been tried.
            if (isSent || ++unreached >= servers.Count) await held.PauseAsync(cancellation);
        }
    }
}

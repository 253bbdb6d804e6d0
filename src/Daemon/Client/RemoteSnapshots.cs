using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Client;

/// <summary>Saves and restores snapshots through a server from the agent's server list. Thread safe.</summary>
internal sealed class RemoteSnapshots(SnapshotCaller caller, ServerList servers, RpcLimiter limiter) : ISnapshots
{
    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        if (servers.Head is not { } server) return RpcResult<Stream>.Fail(RpcErrors.NoServers);
        if (!limiter.TryStart()) return RpcResult<Stream>.Fail(RpcErrors.RateLimited);
        DialResult dialed = await caller.DialAsync(server, request.Cancellation);
        return Report(server, dialed, dialed.Succeeded ? await caller.SaveAsync(dialed.Connection, request) : default);
    }

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive)
    {
        if (servers.Head is not { } server) return RpcResult<IReadOnlyList<string>>.Fail(RpcErrors.NoServers);
        if (!limiter.TryStart()) return RpcResult<IReadOnlyList<string>>.Fail(RpcErrors.RateLimited);
        DialResult dialed = await caller.DialAsync(server, request.Cancellation);
        return Report(server, dialed, dialed.Succeeded ? await caller.RestoreAsync(dialed.Connection, request, archive) : default);
    }

    /// <summary>Reports a failure of the server, and returns the operation's result or the error of its dial.</summary>
    private RpcResult<T> Report<T>(RpcServerAddress server, DialResult dialed, RpcResult<T> result)
    {
        if (!dialed.Succeeded || (result.Error is { } error && RetryRule.IsServerFailure(RpcOutcome.Rejected, error)))
            servers.ReportFailure(server);
        return dialed.Succeeded ? result : RpcResult<T>.Fail(dialed.Error);
    }
}

using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Routes snapshot saves and restores to the leader, to this server if stale data is allowed, or to another datacenter. Unlike RPCs, they
/// neither wait for a leader nor are retried, and the leader's errors are returned unchanged. Thread safe.
/// </summary>
/// <param name="others">Forwards operations to other datacenters.</param>
/// <param name="limiter">Rate limits this agent's own operations. Null when routing operations from other agents.</param>
internal sealed class RoutedSnapshots(
    LeaderRoute route, SnapshotCaller remote, ISnapshots local, DatacenterSnapshots others, RpcLimiter? limiter) : ISnapshots
{
    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        if (limiter is not null && !limiter.TryStart()) return RpcResult<Stream>.Fail(RpcErrors.RateLimited);
        if (!route.IsOwn(request.Datacenter)) return await others.SaveAsync(request);
        (RpcServerAddress? leader, string? error) = await FindAsync(request);
        if (error is not null) return RpcResult<Stream>.Fail(error);
        return await (leader is null ? local.SaveAsync(request) : remote.SaveAsync(leader, request));
    }

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive)
    {
        if (limiter is not null && !limiter.TryStart()) return RpcResult<IReadOnlyList<string>>.Fail(RpcErrors.RateLimited);
        if (!route.IsOwn(request.Datacenter)) return await others.RestoreAsync(request, archive);
        (RpcServerAddress? leader, string? error) = await FindAsync(request);
        if (error is not null) return RpcResult<IReadOnlyList<string>>.Fail(error);
        return await (leader is null ? local.RestoreAsync(request, archive) : remote.RestoreAsync(leader, request, archive));
    }

    /// <summary>Returns the leader to forward to, or an error. Both are null if the operation runs locally.</summary>
    private async ValueTask<(RpcServerAddress? Leader, string? Error)> FindAsync(DcSpecificRequest request)
    {
        // An operator can still save a fenced server's state on that server, but other agents must not receive it as a backup.
        if (route.FenceReason is { } fenced && limiter is null) return (null, fenced);
        if (request.AllowStale && route.ServesReadNow(allowStale: true)) return default;
        RouteStep step = request.AllowStale ? route.Next(isRead: false) : await route.NextForSnapshotAsync();
        // Without a leader, a stale snapshot is better than none: it is the way to back up a cluster that has lost quorum.
        if (request.AllowStale && step.Leader is null) return default;
        return (step.Leader, step.Error);
    }
}

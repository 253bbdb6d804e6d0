using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Where archives are made and taken: at the leader, here when a stale one will do, or in another datacenter. Unlike calls, these
/// are neither held nor repeated, and the leader's errors come as they are. Thread safe.
/// </summary>
/// <param name="others">Takes what is meant for other datacenters.</param>
/// <param name="limiter">Bounds the operations when they are this agent's own; null for those of others.</param>
internal sealed class RoutedSnapshots(
    LeaderRoute route, SnapshotCaller remote, ISnapshots local, DatacenterSnapshots others, RpcLimiter? limiter) : ISnapshots
{
    public ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        if (limiter is not null && !limiter.TryStart()) return new(RpcResult<Stream>.Fail(RpcErrors.RateLimited));
        if (!route.IsOwn(request.Datacenter)) return others.SaveAsync(request);
        (RpcServerAddress? leader, string? error) = Find(request);
        if (error is not null) return new(RpcResult<Stream>.Fail(error));
        return leader is null ? local.SaveAsync(request) : remote.SaveAsync(leader, request);
    }

    public ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive)
    {
        if (limiter is not null && !limiter.TryStart()) return new(RpcResult<IReadOnlyList<string>>.Fail(RpcErrors.RateLimited));
        if (!route.IsOwn(request.Datacenter)) return others.RestoreAsync(request, archive);
        (RpcServerAddress? leader, string? error) = Find(request);
        if (error is not null) return new(RpcResult<IReadOnlyList<string>>.Fail(error));
        return leader is null ? local.RestoreAsync(request, archive) : remote.RestoreAsync(leader, request, archive);
    }

    /// <summary>Gives no leader for what is done here.</summary>
    private (RpcServerAddress? Leader, string? Error) Find(DcSpecificRequest request)
    {
        // An operator can still save a fenced server's state on that server, but no other agent must get it as a backup.
        if (route.FenceReason is { } fenced && limiter is null) return (null, fenced);
        if (request.AllowStale && route.ServesReadNow(allowStale: true)) return default;
        RouteStep step = route.Next(isRead: false);
        // Without a leader even an old state is better than none: this is how to save what is left of a cluster.
        if (request.AllowStale && step.Leader is null) return default;
        return (step.Leader, step.Error);
    }
}

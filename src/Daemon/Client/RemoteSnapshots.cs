using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Client;

/// <summary>Saves and restores snapshots through a server from the agent's server list. Thread safe.</summary>
internal sealed class RemoteSnapshots(SnapshotCaller caller, ServerList servers, RpcLimiter limiter) : ISnapshots
{
    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        if (servers.Head is not { } server) return RpcResult<Stream>.Fail(RpcErrors.NoServers);
        if (!limiter.TryStart()) return RpcResult<Stream>.Fail(RpcErrors.RateLimited);
        RpcResult<Stream> saved = await caller.SaveAsync(server, request);
        if (saved.Error is not null) servers.NotifyFailed(server);
        return saved;
    }

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive)
    {
        if (servers.Head is not { } server) return RpcResult<IReadOnlyList<string>>.Fail(RpcErrors.NoServers);
        if (!limiter.TryStart()) return RpcResult<IReadOnlyList<string>>.Fail(RpcErrors.RateLimited);
        RpcResult<IReadOnlyList<string>> restored = await caller.RestoreAsync(server, request, archive);
        if (restored.Error is not null) servers.NotifyFailed(server);
        return restored;
    }
}

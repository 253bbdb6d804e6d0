using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>The roots of the mesh as the agent keeps them.</summary>
internal static class MeshRoots
{
    /// <summary>Those at hand if they will do, otherwise the next.</summary>
    public static async ValueTask<RpcResult<IndexedCARoots>> RootsAsync(this AgentCache cache, DcSpecificRequest request) =>
        cache.TryGet(CacheTypes.ConnectCaRoots, request, out CacheResult<IndexedCARoots> kept)
            ? kept.Result : (await cache.WaitAsync(CacheTypes.ConnectCaRoots, request)).Result;
}

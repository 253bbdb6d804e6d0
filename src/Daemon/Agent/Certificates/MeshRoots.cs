using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>Reads the Connect CA roots through the agent cache.</summary>
internal static class MeshRoots
{
    /// <summary>Returns the cached roots if they satisfy the request, otherwise waits for the next result.</summary>
    public static async ValueTask<RpcResult<IndexedCARoots>> RootsAsync(this AgentCache cache, DcSpecificRequest request) =>
        cache.TryGet(CacheTypes.ConnectCaRoots, request, out CacheResult<IndexedCARoots> cached)
            ? cached.Result : (await cache.WaitAsync(CacheTypes.ConnectCaRoots, request)).Result;
}

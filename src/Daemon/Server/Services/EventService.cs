using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Fires user events in this server's datacenter on behalf of other agents. Thread safe.</summary>
/// <param name="pool">The LAN pool.</param>
internal sealed class EventService(IGossipPool pool, LeaderGate gate)
{
    public async ValueTask<RpcResult<bool>> FireAsync(EventFireRequest request)
    {
        if (await BroadcastAsync(request) is { } rejection)
            return RpcResult<bool>.Fail($"1 error occurred:\n\t* error broadcasting event to segment \"\": {rejection}\n\n");
        return RpcResult<bool>.Ok(true, gate.Meta(0));
    }

    private async Task<string?> BroadcastAsync(EventFireRequest request)
    {
        try
        {
            return await pool.FireEventAsync(ConsulEvents.UserPrefix + request.Name, request.Payload, canCoalesce: false);
        }
        catch (OperationCanceledException)
        {
            return PoolErrors.Stopped;
        }
    }
}

using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>Queries the Raft state of another server of this datacenter. Consul serves these RPCs too, without a token.</summary>
internal interface IServerProbe
{
    ValueTask<RpcResult<RaftStats>> GetStatsAsync(ServerTags server, CancellationToken cancellation);

    /// <summary>Returns the leader address known to the server, or an empty string if there is none.</summary>
    ValueTask<RpcResult<string>> GetLeaderAsync(ServerTags server, CancellationToken cancellation);

    /// <summary>Returns the addresses in the server's Raft configuration.</summary>
    ValueTask<RpcResult<IReadOnlyList<string>>> GetPeersAsync(ServerTags server, CancellationToken cancellation);
}

/// <inheritdoc cref="IServerProbe"/>
internal sealed class ServerProbe(RpcPool pool) : IServerProbe
{
    public ValueTask<RpcResult<RaftStats>> GetStatsAsync(ServerTags server, CancellationToken cancellation) =>
        CallAsync(server, StatusMethods.RaftStats, default, cancellation);

    public ValueTask<RpcResult<string>> GetLeaderAsync(ServerTags server, CancellationToken cancellation) =>
        CallAsync(server, StatusMethods.Leader, new DcSpecificRequest { Datacenter = server.Datacenter }, cancellation);

    public ValueTask<RpcResult<IReadOnlyList<string>>> GetPeersAsync(ServerTags server, CancellationToken cancellation) =>
        CallAsync(server, StatusMethods.Peers, new DcSpecificRequest { Datacenter = server.Datacenter }, cancellation);

    private async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        ServerTags server, ServiceMethod<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
    {
        RpcResponse<RpcResult<TReply>> response = await pool.CallAsync(server.RpcAddress, method.Call, request, cancellation);
        return response.Error is { } error ? RpcResult<TReply>.Fail(error) : response.Value;
    }
}

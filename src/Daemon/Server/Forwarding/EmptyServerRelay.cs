using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Passes the RPCs that diagnose and recover a cluster from a server without Raft data to a server of that cluster. An empty server knows
/// neither the voters nor the tokens, and a client agent may have chosen it. Thread safe.
/// </summary>
internal sealed class EmptyServerRelay(IServerContext server, ServerLookup servers, RpcPool pool)
{
    /// <param name="local">Handles the RPC if this server has data, or reaches no server that has.</param>
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Wrap<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> local) => async request =>
    {
        foreach (ServerTags member in ListClusterMembers())
        {
            RpcResponse<RpcResult<TReply>> response = await pool.CallAsync(member.RpcAddress, method.Call, request, CancellationToken.None);
            if (response.IsSuccess) return response.Value;
            if (response.Outcome != RpcOutcome.NotSent) return RpcResult<TReply>.Fail(response.Error!);
        }

        return await local(request);
    };

    /// <summary>A server that announces a cluster ID relays nothing, so that an RPC cannot circulate.</summary>
    private IEnumerable<ServerTags> ListClusterMembers() =>
        server.Consensus.Status.LastLogIndex == 0 && servers.ById(server.Config.Node.Id) is { Cluster: "" }
            ? servers.All.Where(other => other.Cluster.Length > 0 && !servers.HasFailed(other)) : [];
}

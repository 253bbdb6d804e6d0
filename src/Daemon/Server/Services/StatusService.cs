using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>Status</c> RPC endpoint, which reports the Raft leader and peers. Thread safe.</summary>
internal sealed class StatusService(IServerContext server)
{
    public void AddTo(MethodTable table) => table
        .Serve(StatusMethods.Ping, static _ => PingAsync())
        .Serve(StatusMethods.Leader, LeaderAsync)
        .Serve(StatusMethods.Peers, PeersAsync)
        .Serve(StatusMethods.RaftStats, _ => RaftStatsAsync());

    private static ValueTask<RpcResult<bool>> PingAsync() => new(RpcResult<bool>.Ok(true));

    private ValueTask<RpcResult<string>> LeaderAsync(DcSpecificRequest request) =>
        new(RpcResult<string>.Ok(server.Consensus.Status.LeaderAddress));

    private ValueTask<RpcResult<IReadOnlyList<string>>> PeersAsync(DcSpecificRequest request) =>
        new(RpcResult<IReadOnlyList<string>>.Ok([.. server.Consensus.Configuration.Configuration.Servers.Select(static s => s.Address)]));

    private ValueTask<RpcResult<RaftStats>> RaftStatsAsync()
    {
        RaftStatus status = server.Consensus.Status;
        string contact = ServerStats.LastContact(status, server.Time);
        return new(RpcResult<RaftStats>.Ok(new RaftStats(contact, status.LastLogIndex, status.LastLogTerm)));
    }
}

using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>Status</c> RPC endpoint, which reports the Raft leader and peers. Thread safe.</summary>
internal sealed class StatusService(IServerContext server)
{
    /// <summary>Servers that support this state level also know that read replicas must not be promoted.</summary>
    private const int ReadReplicaLevel = 2;

    private readonly string _aclSettings = ReadIndex.FormatAclSettings(server.Config);

    public void AddTo(MethodTable table) => table
        .Serve(StatusMethods.Ping, static _ => PingAsync())
        .Serve(StatusMethods.Leader, LeaderAsync)
        .Serve(StatusMethods.Peers, PeersAsync)
        .Serve(StatusMethods.RaftStats, _ => RaftStatsAsync())
        .Serve(StatusMethods.ReadIndex, _ => ReadIndexAsync());

    private static ValueTask<RpcResult<bool>> PingAsync() => new(RpcResult<bool>.Ok(true));

    private ValueTask<RpcResult<string>> LeaderAsync(DcSpecificRequest request) =>
        new(RpcResult<string>.Ok(server.Consensus.Status.LeaderAddress));

    private ValueTask<RpcResult<IReadOnlyList<string>>> PeersAsync(DcSpecificRequest request) =>
        new(RpcResult<IReadOnlyList<string>>.Ok([.. server.Consensus.Configuration.Configuration.Servers.Select(static s => s.Address)]));

    /// <summary>Reports the commit index, because a new state becomes visible before the applied index is published.</summary>
    private ValueTask<RpcResult<ReadIndex>> ReadIndexAsync() => new(server.Consensus.Status is { Role: RaftRole.Leader } status
        ? RpcResult<ReadIndex>.Ok(new ReadIndex(status.Term, status.CommitIndex, _aclSettings))
        : RpcResult<ReadIndex>.Fail(RpcErrors.NoLeader));

    private ValueTask<RpcResult<RaftStats>> RaftStatsAsync()
    {
        RaftStatus status = server.Consensus.Status;
        string contact = ServerStats.LastContact(status, server.Time);
        // Consul and earlier releases promote every healthy non-voter. Without its term, a read replica never appears healthy to them.
        bool hidesTerm = server.Config.Server.ReadReplica
            && server.FindServer(status.LeaderId) is not { MaxStateLevel: >= ReadReplicaLevel };
        var stats = new RaftStats(contact, status.LastLogIndex, hidesTerm ? 0 : status.LastLogTerm) { Unproven = status.IsUnproven };
        return new(RpcResult<RaftStats>.Ok(stats));
    }
}

using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>Operator</c> RPC endpoint, for the Raft configuration and autopilot. Thread safe.</summary>
internal sealed partial class OperatorService(IServerContext server, CommandProposer commands, IAutopilot autopilot, ILogger logger)
{
    private static readonly ServerIdentity Unknown = new("(unknown)", "unknown");

    public void AddTo(MethodTable table) => table
        .Serve(OperatorMethods.RaftGetConfiguration, RaftGetConfigurationAsync)
        .Serve(OperatorMethods.RaftRemovePeerByAddress, RaftRemovePeerByAddressAsync)
        .Serve(OperatorMethods.RaftRemovePeerById, RaftRemovePeerByIdAsync)
        .Serve(OperatorMethods.RaftTransferLeader, RaftTransferLeaderAsync)
        .Serve(OperatorMethods.RaftRaiseLevel, RaftRaiseLevelAsync)
        .Serve(OperatorMethods.AutopilotGetConfiguration, AutopilotGetConfigurationAsync)
        .Serve(OperatorMethods.AutopilotSetConfiguration, AutopilotSetConfigurationAsync)
        .Serve(OperatorMethods.ServerHealth, ServerHealthAsync)
        .Serve(OperatorMethods.AutopilotState, AutopilotStateAsync);

    private ValueTask<RpcResult<RaftConfiguration>> RaftGetConfigurationAsync(DcSpecificRequest request)
    {
        ClusterConfiguration configuration = server.Consensus.Configuration.Configuration;
        string leader = server.Consensus.Status.LeaderAddress;
        // Consul reports no index here, and tools compare the replies of different servers.
        RaftConfigurationServer[] servers = [.. configuration.Servers.Select(s => Describe(s, leader))];
        return new(RpcResult<RaftConfiguration>.Ok(new RaftConfiguration(servers, Index: 0) { StateLevel = server.Store.Current.Level }));
    }

    private async ValueTask<RpcResult<bool>> RaftRemovePeerByAddressAsync(RaftRemovePeerRequest request)
    {
        // An unknown address is an error here, because the operator has probably mistyped it.
        if (Find(member => member.Address == request.Address) is not { } found)
            return RpcResult<bool>.Fail($"address {GoText.Quote(request.Address)} was not found in the Raft configuration");
        if (await autopilot.RemoveServerAsync(found.Id) is { } error)
        {
            ServerLog.RaftServerNotRemoved(logger, request.Address, error);
            return RpcResult<bool>.Fail(error);
        }

        ServerLog.RaftServerRemoved(logger, request.Address);
        return RpcResult<bool>.Ok(true);
    }

    private async ValueTask<RpcResult<bool>> RaftRemovePeerByIdAsync(RaftRemovePeerRequest request)
    {
        if (Find(member => member.Id == request.Id) is null)
            return RpcResult<bool>.Fail($"id {GoText.Quote(request.Id)} was not found in the Raft configuration");
        if (await autopilot.RemoveServerAsync(request.Id) is { } error)
        {
            ServerLog.RaftPeerNotRemoved(logger, request.Id, error);
            return RpcResult<bool>.Fail(error);
        }

        ServerLog.RaftPeerRemoved(logger, request.Id);
        return RpcResult<bool>.Ok(true);
    }

    private async ValueTask<RpcResult<bool>> RaftTransferLeaderAsync(RaftTransferLeaderRequest request)
    {
        if (request.Id.Length > 0 && Find(member => member.Id == request.Id && member.Suffrage == Suffrage.Voter) is null)
            return RpcResult<bool>.Fail($"id {GoText.Quote(request.Id)} is not a voter in the Raft configuration");
        if (request.Id.Length > 0 && server.FindServer(request.Id) is { IsReadReplica: true })
            return RpcResult<bool>.Fail($"id {GoText.Quote(request.Id)} is a read replica and cannot become the leader");
        string? error = await server.Consensus.TransferLeadershipAsync(request.Id.Length > 0 ? request.Id : null);
        return error is null ? RpcResult<bool>.Ok(true) : RpcResult<bool>.Fail(error);
    }

    private async ValueTask<RpcResult<bool>> RaftRaiseLevelAsync(RaftRaiseLevelRequest request)
    {
        var feature = new StateFeature(request.Level, "the requested features");
        (int raised, string? error) = await commands.Levels!.RaiseAsync(feature, RaiseCause.Operator);
        return error is null ? RpcResult<bool>.Ok(true).With(new WriteNotices { RaisedLevel = raised }) : RpcResult<bool>.Fail(error);
    }

    private RaftServer? Find(Func<RaftServer, bool> isMeant) =>
        server.Consensus.Configuration.Configuration.Servers.FirstOrDefault(isMeant);

    private RaftConfigurationServer Describe(RaftServer member, string leader)
    {
        ServerIdentity identity = server.FindServer(member.Id) ?? Unknown;
        return new RaftConfigurationServer(
            member.Id, identity.Node, member.Address, member.Address == leader, identity.RaftProtocol, member.Suffrage == Suffrage.Voter)
        {
            LastIndex = autopilot.State.Servers.FirstOrDefault(state => state.Server.Id == member.Id)?.Stats.LastIndex ?? 0,
            MaxStateLevel = identity.MaxStateLevel,
            ReadReplica = identity.IsReadReplica,
        };
    }
}

using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The RPCs for the autopilot configuration and state.</summary>
internal sealed partial class OperatorService
{
    private const string ApplyPrefix = "raft apply failed: ";

    private ValueTask<RpcResult<AutopilotConfiguration>> AutopilotGetConfigurationAsync(DcSpecificRequest request) => new(
        server.Store.Current.Autopilot is { } configuration
            ? RpcResult<AutopilotConfiguration>.Ok(configuration)
            : RpcResult<AutopilotConfiguration>.Fail(OperatorMethods.AutopilotUnset));

    private async ValueTask<RpcResult<bool>> AutopilotSetConfigurationAsync(AutopilotRequest request)
    {
        // Only a warning, because Consul accepts any duration.
        if (request.Configuration.LastContactThresholdNs < 0) AutopilotLog.NegativeThreshold(logger);
        ProposalResult result = await commands.ProposeAsync(request);
        return ProposalError.Describe(result) is { } error
            ? RpcResult<bool>.Fail(ApplyPrefix + error)
            : RpcResult<bool>.Ok(result.Value is true);
    }

    private ValueTask<RpcResult<AutopilotHealth>> ServerHealthAsync(DcSpecificRequest request)
    {
        AutopilotState state = autopilot.State;
        return new(RpcResult<AutopilotHealth>.Ok(
            new AutopilotHealth(state.Healthy, state.FailureTolerance, [.. state.Servers.Select(GetHealth)])));
    }

    private ValueTask<RpcResult<AutopilotReport>> AutopilotStateAsync(DcSpecificRequest request)
    {
        AutopilotState state = autopilot.State;
        return new(RpcResult<AutopilotReport>.Ok(new AutopilotReport
        {
            Healthy = state.Healthy,
            FailureTolerance = state.FailureTolerance,
            Servers = state.Servers.Count == 0 ? null : SortedMap<AutopilotServer>.Create(
                state.Servers.Select(static server => KeyValuePair.Create(server.Server.Id, CreateReport(server)))),
            Leader = state.Leader,
            Voters = state.Voters,
        }));
    }

    private static AutopilotServer CreateReport(ServerState state) => new(
        new AutopilotServerFacts
        {
            Id = state.Server.Id,
            Name = state.Server.Name,
            Address = state.Server.Address,
            NodeStatus = state.Server.Status,
            Version = state.Server.Version,
            Meta = state.Server.Meta is { } meta ? SortedMap<string>.Create(meta) : null,
            RaftVersion = state.Server.RaftVersion,
            NodeType = state.NodeType,
        },
        state.Role,
        new AutopilotServerStats(state.Stats.LastContactNs, state.Stats.LastTerm, state.Stats.LastIndex),
        new AutopilotServerVerdict(state.Healthy, GoTime.From(state.StableSince.UtcDateTime)));

    private static AutopilotServerHealth GetHealth(ServerState state) => new(
        state.Server.Id,
        state.Server.Name,
        state.Server.Address,
        (int)GetSerfStatus(state.Server.Status),
        state.Server.Version,
        state.Role == AutopilotRole.Leader,
        state.Stats.LastContactNs,
        state.Stats.LastTerm,
        state.Stats.LastIndex,
        state.Healthy,
        state.HasVote,
        GoTime.From(state.StableSince.UtcDateTime))
    {
        ReadReplica = state.Server.IsReadReplica,
    };

    private static MemberStatus GetSerfStatus(string status) => status switch
    {
        NodeStatus.Alive => MemberStatus.Alive,
        NodeStatus.Left => MemberStatus.Left,
        NodeStatus.Failed => MemberStatus.Failed,
        _ => MemberStatus.None,
    };
}

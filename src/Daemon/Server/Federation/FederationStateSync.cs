using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Federation;

/// <summary>
/// Reports this datacenter's mesh gateways to the primary datacenter whenever they change, and replicates the other datacenters' federation
/// states from the primary. The primary prunes the states of datacenters that no longer exist. Used only by the leader loop.
/// </summary>
/// <param name="isKnownToAll">Whether every local server can apply federation states.</param>
/// <param name="token">Returns the token for RPCs to the primary datacenter.</param>
internal sealed class FederationStateSync(
    IServerContext server, BlockingQuery queries, CommandProposer commands, DatacenterCaller others, Func<bool> isKnownToAll,
    Func<string> token, ReplicationFailures failures, ILogger logger) : ILeaderRoutine
{
    private const int Burst = 5;
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(5);
    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(256));
    private static readonly TimeSpan s_pruning = TimeSpan.FromHours(1);

    private readonly BackgroundTask _task = new("federation state sync", server.Time, logger);

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        _task.Start([PublishAsync, server.Acl.IsPrimary ? PruneAsync : ReplicateAsync], leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private Task ReplicateAsync(CancellationToken leading)
    {
        var replicator = new FederationReplicator(server, commands, isKnownToAll);
        var primary = new PrimaryReader(server, others, token, logger);
        return new ReplicationLoop(replicator, primary, server, failures, logger).RunAsync(leading);
    }

    private Task PublishAsync(CancellationToken leading)
    {
        var pace = new RateLimiter(1 / s_step.TotalSeconds, Burst, server.Time);
        var loop = new QueryLoop(s_backoff, server.Time, leading)
        {
            Precondition = (() => isKnownToAll() && pace.TryTake(), s_backoff.First),
        };
        return loop.FollowAsync(
            index => ReadAsync(index, leading),
            local => IsSame(local.Value.Published, local.Value.Now) ? default : PublishAsync(local.Value.Now),
            error =>
            {
                FederationLog.SyncFailed(logger, error);
                loop.Index = 0;
            });
    }

    /// <summary>Returns this datacenter's stored federation state and its actual gateways. Blocks until either changes.</summary>
    private ValueTask<RpcResult<(FederationState? Published, FederationState Now)>> ReadAsync(ulong since, CancellationToken leading) =>
        queries.RunAsync(
            new DcSpecificRequest { MinQueryIndex = since, Cancellation = leading },
            server.Datacenter,
            static (ClusterState state, string datacenter, WatchSet? watches) =>
            {
                QueryResult<FederationState?> published = state.GetFederationState(datacenter, watches);
                QueryResult<IReadOnlyList<CheckServiceNode>> gateways = state.ServiceDump(ServiceKinds.MeshGateway, watches);
                var now = new FederationState
                {
                    Datacenter = datacenter,
                    MeshGateways = gateways.Value.Count == 0 ? null
                        : [.. from one in CheckCredentials.Hide(gateways.Value)
                              select new FederationGateway(one.Node, one.Service, one.Checks)],
                };
                return new QueryOutcome<(FederationState? Published, FederationState Now)>(
                    Math.Max(published.Index, gateways.Index), (published.Value, now));
            });

    private async ValueTask<string?> PublishAsync(FederationState state)
    {
        var request = new FederationStateRequest
        {
            Op = FederationStateRequest.Upsert,
            State = state with { UpdatedAt = GoTime.From(server.Time.GetUtcNow().UtcDateTime) },
        };
        string? error = server.Acl.IsPrimary
            ? ProposalError.Describe(await commands.ProposeAsync(request))
            : await SendToPrimaryAsync(request);
        if (error is null) FederationLog.Synced(logger, state.MeshGateways?.Count ?? 0);
        return error;
    }

    private async ValueTask<string?> SendToPrimaryAsync(FederationStateRequest request) =>
        (await others.CallAsync(FederationMethods.Apply, request with { Token = token() }, server.Acl.Primary)).Error is { } error
            ? ReplicationError.FromRpc("failed to update the primary datacenter", "operator:write", error).Message
            : null;

    private async Task PruneAsync(CancellationToken leading)
    {
        while (await server.Time.SleepAsync(s_pruning, leading))
        {
            foreach (FederationState state in server.Store.Current.FederationStates(watches: null).Value)
            {
                if (server.Datacenters.Contains(state.Datacenter)) continue;
                FederationLog.Forgotten(logger, state.Datacenter);
                var request = new FederationStateRequest
                {
                    Op = FederationStateRequest.Delete,
                    State = new FederationState { Datacenter = state.Datacenter },
                };
                ProposalResult result = await commands.ProposeAsync(request);
                if (ProposalError.Describe(result) is { } error) FederationLog.NotForgotten(logger, state.Datacenter, error);
            }
        }
    }

    private static bool IsSame(FederationState? published, FederationState now) =>
        published is not null && FederationGateways.AreSame(published, now);
}

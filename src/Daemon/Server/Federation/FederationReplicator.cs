using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Federation;

/// <summary>
/// Replicates federation states from the primary datacenter. The primary denies the list to a token without <c>operator:read</c> and
/// never filters it, so a state that is missing from the list was deleted.
/// </summary>
internal sealed class FederationReplicator(IServerContext server, CommandProposer commands, Func<bool> isKnownToAll) : IReplicator
{
    /// <inheritdoc/>
    public string Name => "federation-state";

    /// <inheritdoc/>
    public bool IsWanted => isKnownToAll();

    /// <inheritdoc/>
    public async ValueTask<ReplicationError?> ReplicateAsync(PrimaryReader primary, CancellationToken leading)
    {
        RpcResult<IReadOnlyList<FederationState>> remote =
            await primary.WatchAsync(FederationMethods.List, new DcSpecificRequest { AllowStale = true, Cancellation = leading });
        if (remote.Error is { } error) return ReplicationError.FromRpc("failed to retrieve federation states", "operator:read", error);
        if (leading.IsCancellationRequested) return null;
        Dictionary<string, FederationState> local = server.Store.Current.FederationStates(watches: null).Value
            .ToDictionary(static state => state.Datacenter, StringComparer.OrdinalIgnoreCase);
        foreach (FederationState state in remote.Value)
        {
            // After a snapshot restore, the same index can belong to different content.
            bool isCurrent = local.Remove(state.Datacenter, out FederationState? replica)
                && replica.PrimaryModifyIndex == state.ModifyIndex && FederationGateways.AreSame(replica, state);
            if (isCurrent) continue;
            if (await ApplyAsync(FederationStateRequest.Upsert, state with { PrimaryModifyIndex = state.ModifyIndex }) is { } rejected)
                return new ReplicationError(rejected);
        }

        foreach (FederationState deleted in local.Values)
        {
            if (await ApplyAsync(FederationStateRequest.Delete, deleted) is { } rejected) return new ReplicationError(rejected);
        }

        return null;
    }

    private async ValueTask<string?> ApplyAsync(string op, FederationState state) => ProposalError.Describe(await commands.ProposeAsync(
        new FederationStateRequest { Datacenter = server.Datacenter, Op = op, State = state }));
}

using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The RPCs that read peerings with their streams' status. A change of only the status wakes no query. Thread safe.</summary>
internal sealed class PeeringReadService(BlockingQuery queries, IPeeringStreams streams)
{
    private static readonly PeeringStreamStatus s_noStatus = new();

    public void AddTo(MethodTable table) => table
        .Serve(PeeringMethods.Read, ReadAsync)
        .Serve(PeeringMethods.List, ListAsync);

    private async ValueTask<RpcResult<ClusterPeering?>> ReadAsync(PeeringReadRequest request)
    {
        RpcResult<ClusterPeering?> found = await queries.RunAsync(request, request.Name, static (state, name, watches) =>
        {
            QueryResult<ClusterPeering?> stored = state.Peering(name, watches);
            return new QueryOutcome<ClusterPeering?>(stored.Index, stored.Value, NotFound: stored.Value is null);
        });
        return found is { Error: null, Value: { } peering } ? RpcResult<ClusterPeering?>.Ok(AddStatus(peering), found.Meta) : found;
    }

    private async ValueTask<RpcResult<IReadOnlyList<ClusterPeering>>> ListAsync(DcSpecificRequest request)
    {
        RpcResult<IReadOnlyList<ClusterPeering>> found = await queries.RunAsync<int, IReadOnlyList<ClusterPeering>>(
            request, 0, static (state, _, watches) => state.Peerings(watches));
        return found.Error is null ? RpcResult<IReadOnlyList<ClusterPeering>>.Ok([.. found.Value.Select(AddStatus)], found.Meta) : found;
    }

    /// <summary>Runs after the wait, so that a query that has timed out still returns the current status.</summary>
    private ClusterPeering AddStatus(ClusterPeering stored)
    {
        PeeringStreamReport? report = stored.State == PeeringState.Deleting ? null : streams.Find(stored.Id);
        return stored with { State = PeeringHealthRules.GetState(stored, report), StreamStatus = report?.Status ?? s_noStatus };
    }
}

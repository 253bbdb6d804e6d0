using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Federation;

/// <summary>The <c>FederationState</c> RPC endpoint, through which datacenters share their mesh gateways. Thread safe.</summary>
internal sealed class FederationService(IServerContext server, BlockingQuery queries, CommandProposer commands)
{
    private readonly IMetricSeries _applied = Series(server, "apply");
    private readonly IMetricSeries _read = Series(server, "get");
    private readonly IMetricSeries _listed = Series(server, "list");
    private readonly IMetricSeries _gatewaysListed = Series(server, "list_mesh_gateways");

    public void AddTo(MethodTable table) => table
        .Serve(FederationMethods.Apply, request => ApplyAsync(request).MeasuredAsync(_applied, Stopwatch.GetTimestamp()))
        .Serve(FederationMethods.Get, request => GetAsync(request).MeasuredAsync(_read, Stopwatch.GetTimestamp()))
        .Serve(FederationMethods.List, request => ListAsync(request).MeasuredAsync(_listed, Stopwatch.GetTimestamp()))
        .Serve(
            FederationMethods.ListMeshGateways,
            request => ListMeshGatewaysAsync(request).MeasuredAsync(_gatewaysListed, Stopwatch.GetTimestamp()));

    private static IMetricSeries Series(IServerContext server, string call) =>
        server.Metrics.Series(MetricKind.Sample, "federation_state." + call);

    private async ValueTask<RpcResult<bool>> ApplyAsync(FederationStateRequest request)
    {
        if (request.State is not { Datacenter.Length: > 0 } state)
            return RpcResult<bool>.Fail("invalid request: missing federation state datacenter");
        if (request.Op is not (FederationStateRequest.Upsert or FederationStateRequest.Delete))
            return RpcResult<bool>.Fail($"Invalid federation state operation: {request.Op}");
        bool isUndated = request.Op == FederationStateRequest.Upsert && state.UpdatedAt is null or { IsZero: true };
        if (isUndated) request = request with { State = state with { UpdatedAt = GoTime.From(server.Time.GetUtcNow().UtcDateTime) } };
        ProposalResult result = await commands.ProposeAsync(request);
        return ProposalError.Describe(result) is { } error ? RpcResult<bool>.Fail(error) : result.Value is true;
    }

    private ValueTask<RpcResult<FederationState?>> GetAsync(FederationStateQuery request) => queries.RunAsync(
        request,
        request.Subject,
        static (ClusterState state, string datacenter, WatchSet? watches) =>
        {
            QueryResult<FederationState?> found = state.GetFederationState(datacenter, watches);
            return new QueryOutcome<FederationState?>(found.Index, found.Value, NotFound: found.Value is null);
        });

    private ValueTask<RpcResult<IReadOnlyList<FederationState>>> ListAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (ClusterState state, int _, WatchSet? watches) =>
            (QueryOutcome<IReadOnlyList<FederationState>>)state.FederationStates(watches));

    private ValueTask<RpcResult<DatacenterIndexedCheckServiceNodes>> ListMeshGatewaysAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (ClusterState state, int _, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<FederationState>> found = state.FederationStates(watches);
            var gateways = SortedMap<IReadOnlyList<FederationGateway>?>.Create(
                found.Value.Where(static one => one.MeshGateways is { Count: > 0 })
                    .Select(static one => KeyValuePair.Create(one.Datacenter, one.MeshGateways)));
            return new QueryOutcome<DatacenterIndexedCheckServiceNodes>(found.Index, new DatacenterIndexedCheckServiceNodes(gateways));
        });
}

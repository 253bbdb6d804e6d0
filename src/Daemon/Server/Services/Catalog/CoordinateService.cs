using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The <c>Coordinate</c> RPC endpoint, which accepts network coordinate updates from agents and lists the coordinates of nodes. Thread
/// safe.
/// </summary>
internal sealed class CoordinateService(IServerContext server, BlockingQuery queries, CoordinateBatcher updates, WanMap wan)
{
    /// <summary>The dimensionality that all nodes use. Coordinates with a different dimensionality are incompatible.</summary>
    private const int Dimensions = 8;

    public void AddTo(MethodTable table) => table
        .Serve(CoordinateMethods.Update, UpdateAsync)
        .Serve(CoordinateMethods.ListDatacenters, _ => ListDatacentersAsync())
        .Serve(CoordinateMethods.ListNodes, ListNodesAsync)
        .Serve(CoordinateMethods.Node, NodeAsync);

    private ValueTask<RpcResult<bool>> UpdateAsync(CoordinateUpdateRequest request, ResolvedToken caller) => new(Update(request, caller));

    private async ValueTask<RpcResult<IReadOnlyList<DatacenterMap>>> ListDatacentersAsync() =>
        RpcResult<IReadOnlyList<DatacenterMap>>.Ok(await wan.MapsAsync());

    private ValueTask<RpcResult<IReadOnlyList<Coordinate>>> ListNodesAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (ClusterState state, int _, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<Coordinate>> found = state.Coordinates(watches);
            return new QueryOutcome<IReadOnlyList<Coordinate>>(found.Index, Unset.IfEmpty(found.Value));
        });

    private ValueTask<RpcResult<IReadOnlyList<Coordinate>>> NodeAsync(NodeSpecificRequest request) => queries.RunAsync(
        request,
        request.Node,
        static (ClusterState state, string node, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<Coordinate>> found = state.NodeCoordinates(node, watches);
            IReadOnlyList<Coordinate> named = [.. found.Value.Select(each => each with { Node = node })];
            return new QueryOutcome<IReadOnlyList<Coordinate>>(found.Index, Unset.IfEmpty(named));
        },
        BlockingQuery.AlwaysShort);

    private RpcResult<bool> Update(CoordinateUpdateRequest request, ResolvedToken caller)
    {
        if (!IsAllowed()) return RpcResult<bool>.Fail(AccessErrors.PermissionDenied);
        if (request.Point is not { IsValid: true } point) return RpcResult<bool>.Fail("invalid coordinate");
        if (point.Vec?.Count != Dimensions) return RpcResult<bool>.Fail("incompatible coordinate");
        updates.Add(new Coordinate(request.Node, request.Segment, point), IsAllowed);
        return RpcResult<bool>.Ok(true);

        bool IsAllowed() => new CatalogAuthorization(caller.Authorizer, server.Store.Current).MayWriteNode(request.Node);
    }
}

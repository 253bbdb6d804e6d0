using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Coordinate</c> RPC service.</summary>
internal static class CoordinateMethods
{
    /// <summary>Queues a node's coordinate update. Updates are applied in batches a few seconds later.</summary>
    public static readonly WriteMethod<CoordinateUpdateRequest, bool> Update = new(
        "Coordinate.Update", RpcScheduling.Inline, CoordinateUpdateRequestCodec.Write, CoordinateUpdateRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("node:write") { IsByService = true },
        // Network coordinates are measurements that every agent keeps sending.
        Audit = null,
    };

    /// <summary>Returns the coordinates of the servers in all datacenters, from the responding server's WAN pool.</summary>
    public static readonly ServiceMethod<RpcNothing, IReadOnlyList<DatacenterMap>> ListDatacenters = new(
        "Coordinate.ListDatacenters", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        RpcCodecs.WriteNothing, RpcCodecs.ReadNothing, ReplyForm.Plain<IReadOnlyList<DatacenterMap>>(
            static (writer, maps) => MsgPackCollections.WriteList(writer, maps.Count == 0 ? null : maps, DatacenterMapCodec.Write),
            static (ref reader) => MsgPackCollections.ReadList(ref reader, DatacenterMapCodec.Read) ?? []))
    {
        Access = new("none") { IsOpen = true },
    };

    /// <summary>Lists all coordinates, sorted by node and then by segment.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<Coordinate>> ListNodes = new(
        "Coordinate.ListNodes", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Coordinates", CoordinateCodec.Write, CoordinateCodec.Read))
    {
        Access = new("node:read") { Filter = static (filter, coordinates) => filter.Coordinates(coordinates) },
    };

    /// <summary>Returns one node's coordinates, using the node name as given in the request.</summary>
    public static readonly ServiceMethod<NodeSpecificRequest, IReadOnlyList<Coordinate>> Node = new(
        "Coordinate.Node", MethodRoute.Read, RpcScheduling.Inline,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.List("Coordinates", CoordinateCodec.Write, CoordinateCodec.Read))
    {
        Access = new("node:read") { Allows = static (authorizer, request) => authorizer.MayRead(AccessResource.Node, request.Node) },
    };
}

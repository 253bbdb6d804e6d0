using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>Coordinate</c>.</summary>
internal static class CoordinateMethods
{
    /// <summary>Notes where a node is; the state follows some seconds later, together with other nodes.</summary>
    public static readonly ServiceMethod<CoordinateUpdateRequest, bool> Update = new(
        "Coordinate.Update", MethodRoute.Write, RpcScheduling.Inline,
        CoordinateUpdateRequestCodec.Write, CoordinateUpdateRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("node:write") { Allows = static (rights, request) => rights.MayWrite(AccessResource.Node, request.Node) },
    };

    /// <summary>The servers of all datacenters as the answering server's WAN pool knows them.</summary>
    public static readonly ServiceMethod<RpcNothing, IReadOnlyList<DatacenterMap>> ListDatacenters = new(
        "Coordinate.ListDatacenters", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        RpcCodecs.WriteNothing, RpcCodecs.ReadNothing, ReplyForm.Plain<IReadOnlyList<DatacenterMap>>(
            static (writer, maps) => MsgPackCollections.WriteList(writer, maps.Count == 0 ? null : maps, DatacenterMapCodec.Write),
            static (ref reader) => MsgPackCollections.ReadList(ref reader, DatacenterMapCodec.Read) ?? []))
    {
        Access = new("none") { IsOpen = true },
    };

    /// <summary>Ordered by node, then segment.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<Coordinate>> ListNodes = new(
        "Coordinate.ListNodes", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Coordinates", CoordinateCodec.Write, CoordinateCodec.Read))
    {
        Access = new("node:read") { Filter = static (filter, coordinates) => filter.Coordinates(coordinates) },
    };

    /// <summary>Those of one node, under the name that was asked for.</summary>
    public static readonly ServiceMethod<NodeSpecificRequest, IReadOnlyList<Coordinate>> Node = new(
        "Coordinate.Node", MethodRoute.Read, RpcScheduling.Inline,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.List("Coordinates", CoordinateCodec.Write, CoordinateCodec.Read))
    {
        Access = new("node:read") { Allows = static (rights, request) => rights.MayRead(AccessResource.Node, request.Node) },
    };
}

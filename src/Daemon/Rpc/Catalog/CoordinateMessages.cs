using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Updates a node's network coordinate.</summary>
/// <param name="Segment">The node's network segment; empty for the default segment.</param>
/// <param name="Point">Null if the caller sent no coordinate.</param>
[ConsulStruct]
public sealed record CoordinateUpdateRequest(
    string Datacenter, string Node, string Segment, [property: Field("Coord")] CoordinatePoint? Point, string Token) : IDatacenterRequest
{
    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>The coordinates of one datacenter's servers in one gossip pool.</summary>
/// <param name="AreaId"><see cref="WanArea"/>.</param>
[ConsulStruct]
public sealed record DatacenterMap(
    string Datacenter, [property: Field("AreaID")] string AreaId, IReadOnlyList<Coordinate> Coordinates)
{
    /// <summary>The area ID of the WAN pool.</summary>
    public const string WanArea = "wan";
}

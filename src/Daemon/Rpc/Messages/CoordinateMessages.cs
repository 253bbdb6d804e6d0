using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Where a node of a datacenter is.</summary>
/// <param name="Segment">Its network segment, empty for the default one.</param>
/// <param name="Point">Null when the caller gave none.</param>
[ConsulStruct]
public sealed record CoordinateUpdateRequest(
    string Datacenter, string Node, string Segment, [property: Field("Coord")] CoordinatePoint? Point, string Token) : IDatacenterRequest
{
    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>The servers of one datacenter in one pool.</summary>
/// <param name="AreaId"><see cref="WanArea"/>.</param>
[ConsulStruct]
public sealed record DatacenterMap(
    string Datacenter, [property: Field("AreaID")] string AreaId, IReadOnlyList<Coordinate> Coordinates)
{
    /// <summary>The pool of the servers of all datacenters.</summary>
    public const string WanArea = "wan";
}

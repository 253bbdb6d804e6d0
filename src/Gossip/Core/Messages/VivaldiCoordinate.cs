using System.Runtime.CompilerServices;

namespace Consul.Fast.Gossip.Core.Messages;

/// <summary>
/// A node's network coordinate, in a space where distances are round-trip times. All values are in seconds, except the unitless error.
/// </summary>
internal struct VivaldiCoordinate
{
    public const int Dimensions = 8;

    /// <summary>Encoded as an array of eight values. A peer's coordinate with any other length is incompatible.</summary>
    public CoordinateVector Vec;

    public double Error;

    public double Adjustment;

    public double Height;
}

[InlineArray(VivaldiCoordinate.Dimensions)]
internal struct CoordinateVector
{
    private double _first;
}

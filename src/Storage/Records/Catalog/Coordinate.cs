namespace Consul.Fast.Storage.Records;

/// <summary>A node's network coordinate, as reported by its agent.</summary>
[ConsulStruct]
public sealed record Coordinate(string Node, string Segment, [property: Field("Coord")] CoordinatePoint Point);

/// <param name="Vec">The Euclidean component, in seconds; null if it was received as null.</param>
/// <param name="Error">The confidence in the estimate; dimensionless.</param>
/// <param name="Adjustment">Seconds.</param>
/// <param name="Height">Seconds.</param>
[ConsulStruct("Coordinate")]
public sealed record CoordinatePoint(IReadOnlyList<double>? Vec, double Error, double Adjustment, double Height)
{
    public static readonly CoordinatePoint None = new(null, 0, 0, 0);

    /// <summary>False if any component is infinite or NaN.</summary>
    public bool IsValid =>
        double.IsFinite(Error) && double.IsFinite(Adjustment) && double.IsFinite(Height) && (Vec is null || Vec.All(double.IsFinite));
}

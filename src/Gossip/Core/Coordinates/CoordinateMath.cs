using System.Runtime.CompilerServices;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Core.Coordinates;

/// <summary>Vivaldi coordinate arithmetic, in which distances are round-trip times. All values are in seconds.</summary>
internal static class CoordinateMath
{
    public const double ErrorMax = 1.5;
    public const double HeightMin = 10e-6;

    /// <summary>Distances and durations below this threshold are treated as zero.</summary>
    public const double ZeroThreshold = 1e-6;

    /// <summary>The coordinate of a node without measurements.</summary>
    public static VivaldiCoordinate Origin => new() { Error = ErrorMax, Height = HeightMin };

    public static bool IsValid(in VivaldiCoordinate coordinate)
    {
        if (!double.IsFinite(coordinate.Error)) return false;
        if (!double.IsFinite(coordinate.Adjustment) || !double.IsFinite(coordinate.Height)) return false;
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++)
        {
            if (!double.IsFinite(coordinate.Vec[i])) return false;
        }

        return true;
    }

    /// <summary>Returns the estimated round-trip time between two nodes.</summary>
    public static TimeSpan Distance(in VivaldiCoordinate a, in VivaldiCoordinate b) =>
        TimeSpan.FromTicks((long)(DistanceNanoseconds(a, b) / 100));

    /// <summary>Returns the estimated round-trip time in seconds, truncated to whole nanoseconds as peers do.</summary>
    public static double DistanceSeconds(in VivaldiCoordinate a, in VivaldiCoordinate b)
    {
        long nanoseconds = DistanceNanoseconds(a, b);
        // Convert the whole seconds and the remainder separately, as peers do. Otherwise the rounding differs above one second.
        return (nanoseconds / 1_000_000_000) + (nanoseconds % 1_000_000_000 / 1e9);
    }

    /// <summary>Returns the distance without the adjustment terms.</summary>
    public static double RawDistance(in VivaldiCoordinate a, in VivaldiCoordinate b) => Separation(a.Vec, b.Vec) + a.Height + b.Height;

    /// <summary>
    /// Applies a force that pushes <paramref name="coordinate"/> away from <paramref name="other"/>. A negative force pulls it closer.
    /// </summary>
    public static void ApplyForce(ref VivaldiCoordinate coordinate, double force, in VivaldiCoordinate other, SeededRandom random)
    {
        CoordinateVector unit = UnitVector(coordinate.Vec, other.Vec, random, out double magnitude);
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++) coordinate.Vec[i] += unit[i] * force;
        if (magnitude <= ZeroThreshold) return;
        coordinate.Height = Math.Max(HeightMin, ((coordinate.Height + other.Height) * force / magnitude) + coordinate.Height);
    }

    private static long DistanceNanoseconds(in VivaldiCoordinate a, in VivaldiCoordinate b)
    {
        double raw = RawDistance(a, b);
        double adjusted = raw + a.Adjustment + b.Adjustment;
        return (long)((adjusted > 0 ? adjusted : raw) * 1e9);
    }

    /// <summary>
    /// Returns the unit vector from <paramref name="to"/> towards <paramref name="from"/>. If they coincide, returns a random direction and
    /// a magnitude of 0.
    /// </summary>
    private static CoordinateVector UnitVector(in CoordinateVector from, in CoordinateVector to, SeededRandom random, out double magnitude)
    {
        Unsafe.SkipInit(out CoordinateVector unit);
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++) unit[i] = from[i] - to[i];
        magnitude = Length(unit);
        if (magnitude > ZeroThreshold)
        {
            Scale(ref unit, 1 / magnitude);
            return unit;
        }

        magnitude = 0;
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++) unit[i] = random.NextDouble() - 0.5;
        double length = Length(unit);
        if (length > ZeroThreshold)
        {
            Scale(ref unit, 1 / length);
            return unit;
        }

        unit = default;
        unit[0] = 1;
        return unit;
    }

    private static double Separation(in CoordinateVector a, in CoordinateVector b)
    {
        double sum = 0;
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++) sum += (a[i] - b[i]) * (a[i] - b[i]);
        return Math.Sqrt(sum);
    }

    private static double Length(in CoordinateVector vector)
    {
        double sum = 0;
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++) sum += vector[i] * vector[i];
        return Math.Sqrt(sum);
    }

    private static void Scale(ref CoordinateVector vector, double factor)
    {
        for (int i = 0; i < VivaldiCoordinate.Dimensions; i++) vector[i] *= factor;
    }
}

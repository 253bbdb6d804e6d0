using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Estimates round-trip times between network coordinates.</summary>
internal static class CoordinateDistance
{
    /// <summary>
    /// Returns the round-trip time in seconds, truncated to whole nanoseconds as in Consul. Returns infinity if the coordinates are missing
    /// or incompatible.
    /// </summary>
    public static double Seconds(CoordinatePoint? from, CoordinatePoint? to)
    {
        if (from is null || to is null || (from.Vec?.Count ?? 0) != (to.Vec?.Count ?? 0)) return double.PositiveInfinity;
        double sum = 0;
        for (int i = 0; i < (from.Vec?.Count ?? 0); i++)
        {
            double difference = from.Vec![i] - to.Vec![i];
            sum += difference * difference;
        }

        double raw = Math.Sqrt(sum) + from.Height + to.Height;
        double adjusted = raw + from.Adjustment + to.Adjustment;
        long nanoseconds = (long)((adjusted > 0 ? adjusted : raw) * 1e9);
        // Convert whole seconds and the remainder separately, as Consul does. Otherwise the rounding differs above one second.
        return (nanoseconds / 1_000_000_000) + (nanoseconds % 1_000_000_000 / 1e9);
    }

    /// <summary>
    /// Returns the coordinates of two nodes in a segment that they share. A node with one coordinate is assumed to be in only that segment;
    /// a node with several is a server, which is in all segments. A result is null if that node is not in the segment.
    /// </summary>
    /// <param name="from">The coordinates of the first node.</param>
    /// <param name="to">The coordinates of the second node.</param>
    public static (CoordinatePoint? From, CoordinatePoint? To) Intersect(IReadOnlyList<Coordinate> from, IReadOnlyList<Coordinate> to)
    {
        string segment = from.Count == 1 ? from[0].Segment : "";
        if (to.Count == 1) segment = to[0].Segment;
        return (Find(from, segment), Find(to, segment));
    }

    private static CoordinatePoint? Find(IReadOnlyList<Coordinate> coordinates, string segment)
    {
        for (int i = 0; i < coordinates.Count; i++)
        {
            if (coordinates[i].Segment == segment) return coordinates[i].Point;
        }

        return null;
    }
}

using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Sorts query results by estimated round-trip time from the request's source node.</summary>
internal static class DistanceSort
{
    /// <summary>
    /// Returns the rows sorted nearest first, with nodes that have no coordinate last. The sort is stable. Returns the list unchanged if
    /// there is no source node, if it has no coordinate, or if it is in another datacenter, whose coordinates are not comparable.
    /// </summary>
    /// <param name="source">The node that distances are measured from.</param>
    /// <param name="datacenter">The datacenter of the rows.</param>
    /// <param name="getNode">Returns the name of a row's node.</param>
    public static IReadOnlyList<T> Apply<T>(
        IReadOnlyList<T> rows, QuerySource source, string datacenter, ClusterState state, Func<T, string> getNode)
    {
        if (source.Node.Length == 0 || source.Datacenter != datacenter || rows.Count == 0) return rows;
        IReadOnlyList<Coordinate> from = state.NodeCoordinates(source.Node, null).Value;
        return from.Count == 0 ? rows : Sort(rows, getNode, MeasureFrom(from, state), out _);

        // A lambda in the outer method would allocate its closure for unsorted reads too.
        static Func<string, double> MeasureFrom(IReadOnlyList<Coordinate> from, ClusterState state) => node => Measure(from, node, state);
    }

    /// <summary>Sorts rows by their node's distance. The sort is stable.</summary>
    /// <param name="keys">The distance and the original position of each sorted row.</param>
    public static T[] Sort<T>(
        IReadOnlyList<T> rows, Func<T, string> getNode, Func<string, double> measure, out (double Distance, int Position)[] keys)
    {
        keys = new (double, int)[rows.Count];
        T[] sorted = [.. rows];
        string? node = null;
        double distance = 0;
        for (int i = 0; i < sorted.Length; i++)
        {
            // Rows are ordered by node, so the distance is computed once per node.
            if (getNode(sorted[i]) is var name && name != node) (node, distance) = (name, measure(name));
            keys[i] = (distance, i);
        }

        // Including the position in the key makes the sort stable.
        Array.Sort(keys, sorted);
        return sorted;
    }

    /// <summary>Returns the estimated round-trip time to a node in seconds; infinite if either side has no coordinate.</summary>
    public static double Measure(IReadOnlyList<Coordinate> from, string node, ClusterState state)
    {
        if (from.Count == 0) return double.PositiveInfinity;
        (CoordinatePoint? here, CoordinatePoint? there) = CoordinateDistance.Intersect(from, state.NodeCoordinates(node, null).Value);
        return CoordinateDistance.Seconds(here, there);
    }
}

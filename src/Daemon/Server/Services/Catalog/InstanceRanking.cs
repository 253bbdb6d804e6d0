using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The instances of a prepared query, nearest first, with the <see cref="TieGroups"/> that remain to be shuffled.</summary>
internal readonly record struct InstanceRanking(IReadOnlyList<CheckServiceNode> Instances, int[] GroupEnds)
{
    /// <summary>
    /// Ranks instances by their distance from the source node. Instances on that node come first, even without coordinates, and nodes
    /// without a coordinate come last. All instances rank equally if there is no source node in this datacenter.
    /// </summary>
    /// <param name="datacenter">The datacenter of the instances.</param>
    public static InstanceRanking Create(IReadOnlyList<CheckServiceNode> found, QuerySource source, string datacenter, ClusterState state)
    {
        if (source.Node.Length == 0 || source.Datacenter != datacenter) return new(found, [found.Count]);
        IReadOnlyList<Coordinate> from = state.NodeCoordinates(source.Node, null).Value;
        CheckServiceNode[] sorted = DistanceSort.Sort(
            found, static instance => instance.Node.Name,
            node => node.Equals(source.Node, StringComparison.OrdinalIgnoreCase)
                ? double.NegativeInfinity : DistanceSort.Measure(from, node, state),
            out (double Distance, int Position)[] keys);
        var ends = new List<int>();
        for (int end = 1; end <= keys.Length; end++)
        {
            if (end == keys.Length || keys[end].Distance != keys[end - 1].Distance) ends.Add(end);
        }

        return new(sorted, [.. ends]);
    }
}

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Runs a catalog query on the imports of several cluster peers.</summary>
internal static class ImportedRows
{
    /// <summary>Returns the rows of one peer, or those of all peers in the order of their names.</summary>
    /// <param name="peer">Empty for all peers.</param>
    public static QueryResult<IReadOnlyList<T>> Find<T>(
        ClusterState state, string peer, WatchSet? watches, Func<ClusterState, WatchSet?, QueryResult<IReadOnlyList<T>>> find)
    {
        if (peer.Length > 0) return find(state.ImportedFrom(peer), watches);
        // A peering outlives its last imported row, so the index also advances when that row is removed.
        (ulong index, IReadOnlyList<ClusterPeering> peerings) = state.Peerings(watches);
        if (peerings.Count == 0) return new(index, []);
        var rows = new List<T>();
        foreach (ClusterPeering peering in peerings)
        {
            QueryResult<IReadOnlyList<T>> found = find(state.ImportedFrom(peering.Name), watches);
            index = Math.Max(index, found.Index);
            rows.AddRange(found.Value);
        }

        return new(index, rows);
    }
}

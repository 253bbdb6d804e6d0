using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Inspection;

/// <summary>Counts the rows of each table under their user-facing name, and omits empty tables.</summary>
public static class TableCounts
{
    /// <summary>Does not walk the rows. Omits the catalogs of cluster peers.</summary>
    public static IReadOnlyList<KeyValuePair<string, int>> Count(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return Count(StateSchema.AllTables, [state.Tables], prefix: "");
    }

    internal static List<KeyValuePair<string, int>> Count(
        IEnumerable<ISnapshotTable> tables, IEnumerable<StateTables> states, string prefix)
    {
        var counter = new Counter(states, prefix);
        foreach (ISnapshotTable table in tables) table.Accept(counter);
        return counter.Counts;
    }

    private sealed class Counter(IEnumerable<StateTables> states, string prefix) : ISnapshotTableVisitor
    {
        public List<KeyValuePair<string, int>> Counts { get; } = [];

        public void Visit<T>(SnapshotTable<T> table)
        {
            int count = states.Sum(tables => table.Rows(tables).Count);
            if (count > 0) Counts.Add(new(prefix + (count == 1 ? table.Noun.One : table.Noun.Many), count));
        }
    }
}

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The latest results of the queries that cover the whole catalog, shared by all states of a lineage. A reader derives its result from the
/// latest one, so writes do no work for these queries. Thread safe without locks: concurrent readers may derive the same result, and any
/// of them may store it.
/// </summary>
internal sealed class CatalogLists
{
    private volatile ServiceDirectory _directory = ServiceDirectory.Empty;
    private volatile InstanceCounts _counts = InstanceCounts.Empty;
    private CheckLists? _allChecks;
    private CheckLists? _unhealthyChecks;

    public NodeListing<NodeInfo> NodeDump { get; } = new(
        static row => row.Node, static tables => tables.Nodes.Count,
        static (tables, node, _, rows) => rows.Add(CatalogDump.GetInfo(tables, node)));

    public NodeListing<CheckServiceNode> ServiceDump { get; } =
        new(static row => row.Node, static tables => tables.Services.Count, CatalogDump.AddInstances);

    public bool HasDirectory(StateTables tables) => _directory.IsCurrent(tables);

    public ServiceDirectory GetDirectory(StateTables tables)
    {
        ServiceDirectory last = _directory;
        return last.IsCurrent(tables) ? last : _directory = last.Update(tables, filter: null);
    }

    public InstanceCounts GetCounts(StateTables tables) => _counts = _counts.Update(tables.Services);

    /// <inheritdoc cref="CheckLists.Get"/>
    public IReadOnlyList<HealthCheck> GetChecks(StateTables tables, string status) =>
        status == CheckStatus.Any || status.Equals(CheckStatus.Passing, StringComparison.OrdinalIgnoreCase)
            ? GetLists(ref _allChecks, tables.Checks).Get(status)
            : GetLists(ref _unhealthyChecks, tables.Generic.Get(CheckWriter.Unhealthy)).Get(status);

    /// <summary>Releases results that would retain outdated rows. The apply loop calls it for each state that it publishes.</summary>
    public void Advance(StateTables before, StateTables after)
    {
        if (ReferenceEquals(before.Checks, after.Checks) && ReferenceEquals(before.Services, after.Services)
            && ReferenceEquals(before.Nodes, after.Nodes))
        {
            return;
        }

        NodeDump.Age();
        ServiceDump.Age();
        if (_allChecks?.Table != after.Checks) _allChecks = null;
        if (_unhealthyChecks?.Table != after.Generic.Get(CheckWriter.Unhealthy)) _unhealthyChecks = null;
    }

    private static CheckLists GetLists(ref CheckLists? latest, ByteMap<HealthCheck> table)
    {
        CheckLists? lists = Volatile.Read(ref latest);
        if (lists?.Table != table) Volatile.Write(ref latest, lists = new CheckLists(table));
        return lists;
    }
}

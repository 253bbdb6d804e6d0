using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of what datacenters tell of their mesh gateways. The index is that of the whole table.</summary>
public sealed partial class ClusterState
{
    /// <summary>What a datacenter tells, null when it has not.</summary>
    public QueryResult<FederationState?> FederationStateOf(string datacenter, WatchSet? watches) =>
        new(IndexOf(IndexNames.FederationStates), Row(FederationCommands.Table, RowKey.OfName(datacenter), watches));

    /// <summary>By the names of datacenters.</summary>
    public QueryResult<IReadOnlyList<FederationState>> FederationStates(WatchSet? watches) =>
        new(IndexOf(IndexNames.FederationStates), Rows(FederationCommands.Table, [], watches));
}

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Federation state queries. All return the index of the whole table.</summary>
public sealed partial class ClusterState
{
    /// <summary>Returns a datacenter's federation state, or null if there is none.</summary>
    public QueryResult<FederationState?> GetFederationState(string datacenter, WatchSet? watches) =>
        new(IndexOf(IndexNames.FederationStates), Row(FederationCommands.Table, RowKey.FromName(datacenter), watches));

    /// <summary>Returns all federation states, ordered by datacenter name.</summary>
    public QueryResult<IReadOnlyList<FederationState>> FederationStates(WatchSet? watches) =>
        new(IndexOf(IndexNames.FederationStates), Rows(FederationCommands.Table, [], watches));
}

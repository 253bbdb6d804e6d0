using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Connect CA queries.</summary>
public sealed partial class ClusterState
{
    /// <summary>Returns the CA roots, ordered by ID, with the index of the roots table.</summary>
    public QueryResult<IReadOnlyList<CARoot>> CaRoots(WatchSet? watches) =>
        new(IndexOf(IndexNames.CaRoots), Rows(ConnectCaCommands.Roots, [], watches));

    /// <summary>The active root; null if there is none yet.</summary>
    public CARoot? ActiveCaRoot => Rows(ConnectCaCommands.Roots, [], watches: null).Find(static root => root.Active);

    /// <summary>Returns the CA configuration, or null if the CA has never been initialized.</summary>
    public CAConfiguration? CaConfiguration(WatchSet? watches) => Row(ConnectCaCommands.Configuration, [], watches);

    /// <summary>Returns the built-in provider's state for a provider ID.</summary>
    public CAConsulProviderState? CaProviderState(string id) => Row(ConnectCaCommands.ProviderStates, RowKey.FromText(id), watches: null);
}

using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of the mesh's certificate authority.</summary>
public sealed partial class ClusterState
{
    /// <summary>Ordered by id. The index is that of their table.</summary>
    public QueryResult<IReadOnlyList<CARoot>> CaRoots(WatchSet? watches) =>
        new(IndexOf(IndexNames.CaRoots), Rows(ConnectCaCommands.Roots, [], watches));

    /// <summary>The root that signs; null before there is one.</summary>
    public CARoot? ActiveCaRoot => Rows(ConnectCaCommands.Roots, [], watches: null).Find(static root => root.Active);

    /// <summary>Null before the authority has started for the first time.</summary>
    public CAConfiguration? CaConfiguration(WatchSet? watches) => Row(ConnectCaCommands.Configuration, [], watches);

    /// <summary>The keys of the built-in provider under one of its ids.</summary>
    public CAConsulProviderState? CaProviderState(string id) => Row(ConnectCaCommands.ProviderStates, RowKey.OfText(id), watches: null);
}

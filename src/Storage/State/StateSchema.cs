using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Lists everything that the log and snapshots can contain. Each item is declared beside the code that applies it.</summary>
internal static class StateSchema
{
    /// <summary>A checkpoint that newer servers use to verify their logs. It is a no-op on every server.</summary>
    private const CommandType LogVerification = (CommandType)41;

    public static readonly IReadOnlyList<RaftCommand> Commands =
    [
        KvCommands.Command, KvDeadlines.Command, KvDeadlines.RefreshCommand, KvHistoryCommands.Command,
        TombstoneCommands.Command, TxnCommands.Command,
        CatalogCommands.RegisterCommand, CatalogCommands.DeregisterCommand, CoordinateCommands.Command,
        SessionCommands.Command, QueryCommands.Command,
        .. AclCommands.All, LegacyAclCommands.Command,
        ConfigEntryCommands.Command, IntentionCommands.Command, ConnectCaCommands.Command, CertificateCommands.Command,
        FederationCommands.Command, VirtualIps.Command, .. PeeringCommands.All,
        AutopilotCommands.Command, SystemMetadataCommands.Command,
        new RaftCommand<NoOpRequest>(CommandType.NoOp, static (_, _) => { }, static (_, _, _) => null) { IsSkippable = true },
        new(LogVerification, static (_, _, _) => null),
        // The state store opens envelopes, so one that arrives here is malformed or nested.
        new(CommandType.Envelope, static (_, _, _) => RaftCommand.Malformed),
    ];

    /// <summary>Nodes, services and checks. Snapshots begin with these tables, interleaved by node.</summary>
    public static readonly IReadOnlyList<ISnapshotTable> CatalogTables =
        [CatalogCommands.Nodes, CatalogCommands.Services, CatalogCommands.Checks];

    /// <summary>All other saved tables. The order is part of the snapshot format: restoring a table may read the earlier ones.</summary>
    public static readonly IReadOnlyList<ISnapshotTable> OtherTables =
    [
        CoordinateCommands.Table, SessionCommands.Table,
        AclTables.Tokens, AclTables.Policies, AclTables.Roles, AclTables.BindingRules, AclTables.AuthMethods,
        KvCommands.Table, KvDeadlines.ByKey, KvDeadlines.Clock, KvDeadlines.Refreshes, TombstoneCommands.Table,
        QueryCommands.Table, AutopilotCommands.Table,
        LegacyIntentions.Table, ConnectCaCommands.Roots, ConnectCaCommands.ProviderStates, ConnectCaCommands.Configuration,
        ConfigEntryWriter.Table, FederationCommands.Table, VirtualIpPool.Assigned, VirtualIpPool.Free,
        SavedWriteResults.KeyedTable, SavedWriteResults.AutomaticTable, SavedWriteResults.RetriedTable,
        KvHistoryTables.Rules, KvHistoryTables.ByIndex,
        SystemMetadataCommands.Table, IndexTable.Table, PeeringTables.Peerings, PeeringTables.TrustBundles, PeeringTables.Secrets,
    ];

    /// <summary>The records of all saved tables, and the records that only older servers wrote.</summary>
    public static readonly IReadOnlyDictionary<CommandType, ISnapshotRecord> Records = AllTables
        .Select(static table => table.Record).Distinct().Concat([LegacyAclCommands.Record, IndexTable.LegacyBootstrap])
        .ToDictionary(static record => record.Type);

    public static IEnumerable<ISnapshotTable> AllTables => CatalogTables.Concat(OtherTables);
}

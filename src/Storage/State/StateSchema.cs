using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Lists everything that the log and snapshots can contain. Each item is declared beside the code that applies it.</summary>
internal static class StateSchema
{
    /// <summary>A checkpoint that newer servers use to verify their logs. It is a no-op on every server.</summary>
    private const CommandType LogVerification = (CommandType)41;

    public static readonly IReadOnlyList<RaftCommand> Commands =
    [
        KvCommands.Command, KvDeadlines.Command, KvHistoryCommands.Command, TombstoneCommands.Command, TxnCommands.Command,
        CatalogCommands.RegisterCommand, CatalogCommands.DeregisterCommand, CoordinateCommands.Command,
        SessionCommands.Command, QueryCommands.Command,
        .. AclCommands.All, LegacyAclCommands.Command,
        ConfigEntryCommands.Command, IntentionCommands.Command, ConnectCaCommands.Command, CertificateCommands.Command,
        FederationCommands.Command, VirtualIps.Command,
        AutopilotCommands.Command, SystemMetadataCommands.Command,
        new RaftCommand<NoOpRequest>(CommandType.NoOp, static (_, _) => { }, static (_, _, _) => null) { IsSkippable = true },
        new(LogVerification, static (_, _, _) => null),
        // The state store opens envelopes, so one that arrives here is malformed or nested.
        new(CommandType.Envelope, static (_, _, _) => RaftCommand.Malformed),
    ];
}

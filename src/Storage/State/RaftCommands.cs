using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Dispatches commands to their handlers by type byte.</summary>
internal static class RaftCommands
{
    /// <summary>A checkpoint that newer servers use to verify their logs. It is a no-op on every server.</summary>
    private const CommandType LogVerification = (CommandType)41;

    /// <exception cref="FatalApplyException">The command is unknown or malformed.</exception>
    public static object? Apply(StateEdit edit, ulong index, ReadOnlySpan<byte> data)
    {
        if (data.IsEmpty) throw new FatalApplyException(index, default, "it has no type byte");
        CommandType type = TypeOf(data);
        ReadOnlySpan<byte> body = data[1..];
        if (TryApply(edit, index, type, body, out object? result, out bool known)) return result;
        // The caller opens envelopes, so this one is malformed or nested.
        if (known || type == CommandType.Envelope) throw new FatalApplyException(index, type, "it cannot be decoded");
        if (type is LogVerification or CommandType.NoOp) return null;
        if ((data[0] & CommandCodec.IgnoreUnknown) != 0) return new UnknownCommand(type);
        throw new FatalApplyException(index, type, "this server does not know the command");
    }

    /// <summary>Returns the type of a non-empty command.</summary>
    public static CommandType TypeOf(ReadOnlySpan<byte> data) => (CommandType)(data[0] & ~CommandCodec.IgnoreUnknown);

    private static bool TryApply(
        StateEdit edit, ulong index, CommandType type, ReadOnlySpan<byte> body, out object? result, out bool known)
    {
        known = true;
        switch (type)
        {
            case CommandType.Kvs:
                return KvCommands.TryApply(edit, index, body, out result);
            case CommandType.Register:
                return CatalogCommands.TryRegister(edit, index, body, out result);
            case CommandType.Deregister:
                return CatalogCommands.TryDeregister(edit, index, body, out result);
            case CommandType.Session:
                return SessionCommands.TryApply(edit, index, body, out result);
            case CommandType.Tombstone:
                return TombstoneCommands.TryApply(edit, body, out result);
            case CommandType.KvExpiry:
                return KvDeadlines.TryApply(edit, index, body, out result);
            case CommandType.Txn:
                return TxnCommands.TryApply(edit, index, body, out result);
            case CommandType.CoordinateBatch:
                return CoordinateCommands.TryApply(edit, index, body, out result);
            case CommandType.ConfigEntry:
                return ConfigEntryCommands.TryApply(edit, index, body, out result);
            case CommandType.ConnectCa:
                return ConnectCaCommands.TryApply(edit, index, body, out result);
            case CommandType.Intention:
                return IntentionCommands.TryApply(edit, index, body, out result);
            case CommandType.FederationState:
                return FederationCommands.TryApply(edit, index, body, out result);
            case CommandType.SystemMetadata:
                return SystemMetadataCommands.TryApply(edit, index, body, out result);
            case CommandType.ManualVirtualIps:
                return VirtualIps.TryApplyManual(edit, index, body, out result);
            case CommandType.ConnectCaLeaf:
                return CertificateCommands.TryApply(edit, index, body, out result);
            case CommandType.PreparedQuery:
                return QueryCommands.TryApply(edit, index, body, out result);
            case CommandType.AclLegacy:
                return LegacyAclCommands.TryApply(edit, index, body, out result);
            case CommandType.AclBootstrap or (>= CommandType.AclTokenSet and <= CommandType.AclPolicyDelete)
                or (>= CommandType.AclRoleSet and <= CommandType.AclAuthMethodDelete):
                return AclCommands.TryApply(edit, index, type, body, out result);
            case CommandType.KvHistory:
                return KvHistoryCommands.TryApply(edit, index, body, out result);
            case CommandType.Autopilot:
                return AutopilotCommands.TryApply(edit, index, body, out result);
            default:
                known = false;
                result = null;
                return false;
        }
    }
}

/// <summary>The result of an unknown command that is marked as skippable.</summary>
internal sealed record UnknownCommand(CommandType Type);

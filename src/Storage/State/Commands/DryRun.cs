using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Applies a command to a scratch copy of the state, to learn whether it would succeed.</summary>
public static class DryRun
{
    /// <summary>Returns whether the state machine would reject the command, or would find that its condition does not hold.</summary>
    /// <param name="level">The state level at which the command would be applied.</param>
    /// <param name="result">The result that the state machine would return.</param>
    /// <exception cref="FatalApplyException">The command is unknown or malformed.</exception>
    public static bool Fails(ClusterState state, ReadOnlySpan<byte> command, int level, out object? result)
    {
        ArgumentNullException.ThrowIfNull(state);
        ulong index = state.LastIndex + 1;
        var edit = new StateEdit(state.Tables) { CommandIndex = index };
        var raise = new SystemMetadataEntry(SystemMetadataEntry.StateLevel, level.ToString(CultureInfo.InvariantCulture));
        SystemMetadataCommands.Set(edit, index, raise);
        result = RaftCommands.Apply(edit, index, command);
        return result is ApplyError or false or TxnResponse { Errors.Count: > 0 };
    }
}

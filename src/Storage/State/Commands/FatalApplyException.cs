using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Thrown for a committed command that this server cannot apply. Continuing would make its state diverge from the other servers, so the
/// server must stop. The state is left as it was before the batch.
/// </summary>
public sealed class FatalApplyException(ulong index, CommandType type, string reason)
    : Exception($"cannot apply the log entry {index} of type {(int)type} ({type}): {reason}")
{
    /// <summary>Raft index of the entry.</summary>
    public ulong Index { get; } = index;

    public CommandType Type { get; } = type;
}

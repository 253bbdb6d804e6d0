using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Finds the declaration of a command by its type byte or by the type of its request.</summary>
public static class RaftCommands
{
    private static readonly Dictionary<CommandType, RaftCommand> s_byType =
        StateSchema.Commands.ToDictionary(static command => command.Type);

    public static RaftCommand<T> Get<T>()
        where T : class, ICommandRequest => Cached<T>.Command;

    /// <exception cref="FatalApplyException">The command is unknown or malformed.</exception>
    internal static object? Apply(StateEdit edit, ulong index, ReadOnlySpan<byte> data)
    {
        if (data.IsEmpty) throw new FatalApplyException(index, default, "it has no type byte");
        CommandType type = GetType(data);
        if (s_byType.TryGetValue(type, out RaftCommand? command))
        {
            object? result = command.Apply(edit, index, data[1..]);
            return result == RaftCommand.Malformed ? throw new FatalApplyException(index, type, "it cannot be decoded") : result;
        }

        if ((data[0] & CommandCodec.IgnoreUnknown) != 0) return new UnknownCommand(type);
        throw new FatalApplyException(index, type, "this server does not know the command");
    }

    /// <summary>Returns the type of a non-empty command.</summary>
    internal static CommandType GetType(ReadOnlySpan<byte> data) => (CommandType)(data[0] & ~CommandCodec.IgnoreUnknown);

    private static class Cached<T>
        where T : class, ICommandRequest
    {
        public static readonly RaftCommand<T> Command = StateSchema.Commands.OfType<RaftCommand<T>>().Single();
    }
}

/// <summary>The result of an unknown command that is marked as skippable.</summary>
internal sealed record UnknownCommand(CommandType Type);

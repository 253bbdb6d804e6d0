using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Computes the ACL objects that a server will have once the rest of its log is applied.</summary>
public static class AclReplay
{
    private const int BatchSize = 256;

    /// <summary>Loads a store's state into a scratch store, and applies the ACL commands in a range of the log to it.</summary>
    /// <remarks>The state includes the results of writes, so that a retry does not create a deleted token again.</remarks>
    /// <exception cref="InvalidDataException">An entry cannot be read.</exception>
    /// <exception cref="FatalApplyException">A command cannot be decoded.</exception>
    public static void Run(StateStore scratch, StateStore store, ILogStore log, ulong first, ulong last)
    {
        ArgumentNullException.ThrowIfNull(scratch);
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(log);
        scratch.Replace(store.CapturePublished(out ulong applied));
        // If applied entries ran again, a token would be created again, while its deletion would be skipped as a retry.
        first = Math.Max(first, applied + 1);
        var batch = new LogEntry[BatchSize];
        while (first <= last)
        {
            int count = log.Read(first, batch.AsSpan(0, (int)Math.Min(BatchSize, last - first + 1)));
            if (count == 0) throw new InvalidDataException($"log entry {first} is missing");
            LogEntry[] commands = [.. batch.Take(count).Where(MayChangeAcls)];
            if (commands.Length > 0) scratch.Apply(commands, new object?[commands.Length]);
            first += (ulong)count;
        }

        // The scratch store lasts until the server has caught up, and must not keep a replaced catalog alive.
        scratch.Release();
    }

    /// <summary>Returns whether an entry may change ACLs. Includes all chunks, because a chunk does not reveal its command type.</summary>
    private static bool MayChangeAcls(LogEntry entry) => entry is { Type: EntryType.Command, Data.IsEmpty: false }
        && (!entry.Extensions.IsEmpty || ChangesAcls(CommandEnvelope.Skip(entry.Data.Span)));

    private static bool ChangesAcls(ReadOnlySpan<byte> command) => !command.IsEmpty
        && RaftCommands.GetType(command) is CommandType.AclLegacy or CommandType.AclBootstrap
            or CommandType.AclTokenSet or CommandType.AclTokenDelete or CommandType.AclPolicySet or CommandType.AclPolicyDelete
            or CommandType.AclRoleSet or CommandType.AclRoleDelete or CommandType.AclAuthMethodSet or CommandType.AclAuthMethodDelete;
}

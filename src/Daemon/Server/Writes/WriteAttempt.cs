using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server;

/// <summary>Links a command to the write that it carries out; see <see cref="ValidatedWrites"/>. The default value has no ID.</summary>
/// <param name="Caller">See <see cref="CommandOrigin.Caller"/>.</param>
/// <param name="Reply">Null if the reply is the command's result, or the ACL object that the command stores.</param>
internal readonly record struct WriteAttempt(WriteId? Id, ulong Caller = 0, object? Reply = null)
{
    /// <summary>Whether the write needed no permission, and its caller has none. Such a write never raises the state level.</summary>
    public bool IsUnprivileged { get; init; }

    /// <summary>Sets the reply that retries receive if the command succeeds: a string or a boolean.</summary>
    public WriteAttempt Returning(object reply) => this with { Reply = reply };
}

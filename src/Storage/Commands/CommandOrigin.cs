using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>
/// When a command was proposed, and for whom. A <see cref="CommandType.Envelope"/> entry holds this record, followed by the command.
/// </summary>
[ConsulStruct]
public sealed record CommandOrigin
{
    /// <summary>The leader's clock, in milliseconds since the Unix epoch.</summary>
    public long UnixMilliseconds { get; init; }

    /// <summary>The accessor ID of the caller's ACL token; empty without ACLs, and for the leader's own commands.</summary>
    public string Accessor { get; init; } = "";
}

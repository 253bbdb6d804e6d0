using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>
/// When a command was proposed, and for whom. A <see cref="CommandType.Envelope"/> entry holds this record, followed by the command.
/// </summary>
[ConsulStruct]
public readonly record struct CommandOrigin()
{
    /// <summary>The leader's clock, in milliseconds since the Unix epoch.</summary>
    public long UnixMilliseconds { get; init; }

    /// <summary>The accessor ID of the caller's ACL token; empty if the command has no token, or no key history is kept.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string Accessor { get; init; } = "";

    /// <summary>Null if the command's result is not retained.</summary>
    [Field("ID", OmitEmptyInMsgPack = true)]
    public WriteId? WriteId { get; init; }

    /// <summary>With a <see cref="WriteId"/>, the time on the clock that ages retained results; see <c>WriteResults.Clock</c>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public long Clock { get; init; }

    /// <summary>
    /// A hash of the caller's credential, if the leader builds the reply to a retry itself; otherwise zero. With a hash, a repeated command
    /// fails, a failure is not retained, and the result is returned only for the same hash.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong Caller { get; init; }

    /// <summary>What to retain in place of the command's result; see <c>WriteResultValue</c>. Null to retain that result.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public byte[]? Reply { get; init; }
}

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

    /// <summary>The accessor ID of the caller's ACL token; empty if the command has no token, or no key history is kept.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string Accessor { get; init; } = "";

    /// <summary>Null if the command's result is not retained.</summary>
    [Field("ID", OmitEmptyInMsgPack = true)]
    public WriteId? WriteId { get; init; }

    /// <summary>With a <see cref="WriteId"/>, the time on the clock that ages retained results; see <c>WriteResults.Clock</c>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public long Clock { get; init; }
}

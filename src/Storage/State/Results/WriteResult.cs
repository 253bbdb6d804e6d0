using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>The retained result of a write with a <see cref="WriteId"/>. It contains neither the request, its key nor its token.</summary>
[ConsulStruct]
internal readonly record struct WriteResult
{
    /// <summary>The position in its <see cref="WriteResultQueue"/>, starting at 1.</summary>
    [Field("Seq")]
    public ulong Sequence { get; init; }

    public ulong High { get; init; }

    public ulong Low { get; init; }

    [Field(OmitEmptyInMsgPack = true)]
    public ulong Fingerprint { get; init; }

    /// <summary>See <see cref="CommandOrigin.Caller"/>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong Caller { get; init; }

    /// <summary>Whether the row belongs to <see cref="SavedWriteResults.Retried"/>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool IsRetried { get; init; }

    /// <summary>See <see cref="WriteId.Owner"/>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong Owner { get; init; }

    /// <summary>Whether the owner's preceding row was evicted while older rows of other owners stayed.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool FollowsGap { get; init; }

    /// <summary>The value of <see cref="WriteResults.Clock"/> when the write was applied.</summary>
    public long Clock { get; init; }

    /// <summary>See <see cref="WriteResultValue"/>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public byte[]? Value { get; init; }

    /// <summary>Whether the row has fields that exist only from <see cref="WriteId.OwnerLevel"/> on.</summary>
    public bool HasOwnerFields => Owner != 0 || FollowsGap;

    public WriteResult WithoutOwnerFields() => this with { Owner = 0, FollowsGap = false };
}

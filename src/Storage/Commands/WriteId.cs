using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Identifies a write across its retries, so that the state machine applies it once.</summary>
[ConsulStruct]
public sealed record WriteId
{
    public const string FeatureName = "idempotency keys";

    public const int Level = 2;

    /// <summary>The state level from which each token has a fair share of the retained results.</summary>
    public const int OwnerLevel = 3;

    public static readonly StateFeature Feature = new(Level, FeatureName);

    /// <summary>The upper half of the ID.</summary>
    public ulong High { get; init; }

    /// <summary>The lower half of the ID.</summary>
    public ulong Low { get; init; }

    /// <summary>A hash of the request that came with a client's idempotency key. Zero if an agent generated the ID.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong Fingerprint { get; init; }

    /// <summary>The milliseconds since an agent received the write. Zero for an attempt that no agent has held or retried.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public long Age { get; init; }

    /// <summary>Whether the outcome of an earlier attempt is unknown to the agent that retries the write.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool MayBeApplied { get; init; }

    /// <summary>A hash of the token's accessor ID, set by the leader. Zero without ACLs, and below <see cref="OwnerLevel"/>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong Owner { get; init; }

    /// <summary>
    /// Distinguishes the requests that a client sends with one key. An agent's retries of a request share it. Zero without a key, in the
    /// log, and after a server of an earlier release has forwarded the write.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong Nonce { get; init; }

    /// <summary>Whether the ID is derived from a client's idempotency key.</summary>
    public bool HasKey => Fingerprint != 0;

    /// <summary>False if the attempt is certainly the first.</summary>
    public bool MayBeRetry => HasKey || Age > 0;
}

/// <summary>A write request that can carry a <see cref="Commands.WriteId"/>.</summary>
public interface IIdentifiedWrite : IDatacenterRequest
{
    WriteId? WriteId { get; }

    /// <summary>Returns a copy of the request with the given ID.</summary>
    IIdentifiedWrite WithWriteId(WriteId? id);
}

using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests the changes to a key or prefix after <see cref="QueryRequest.MinQueryIndex"/>, or for index 0 its contents.</summary>
[ConsulStruct]
public sealed class KvChangesRequest : ChangesRequest
{
    /// <summary>The key or prefix. The memory is only valid until the RPC completes.</summary>
    public ReadOnlyMemory<byte> Key { get; set; }

    public bool Recurse { get; set; }

    /// <summary>The size at which a prefix's contents continue on another page; 0 for one page. A server may lower it.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public long PageBytes { get; set; }

    /// <summary>The <see cref="KvChangeSet.NextKey"/> of the previous page; null for the first page.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public byte[]? StartKey { get; set; }

    internal override int HashTarget() => HashCode.Combine(HashBytes(Key.Span), Recurse, View);
}

/// <summary>The next part of a change stream. Immutable, and shared between the consumers at one position.</summary>
[ConsulStruct]
public sealed record KvChangeSet : IChangeSet
{
    public static readonly KvChangeSet None = new();

    public ulong Index { get; init; }

    public string View { get; init; } = "";

    /// <summary>Whether <see cref="Entries"/> replaces everything that the caller has.</summary>
    public bool Resync { get; init; }

    /// <summary>Whether the reply reached its size limit, so that further changes are available immediately.</summary>
    public bool More { get; init; }

    public bool Behind { get; init; }

    /// <summary>In a resync, the full contents in key order, or the requested page of them.</summary>
    public IReadOnlyList<KvRow> Entries { get; init; } = [];

    /// <summary>The first key of the next page; null on the last page.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public byte[]? NextKey { get; init; }

    /// <summary>The changes in commit order; empty in a resync.</summary>
    public IReadOnlyList<KvCommit> Commits { get; init; } = [];

    public bool IsEmpty => !Resync && Commits.Count == 0;
}

/// <summary>Requests the changes to the result of <c>KVS.List</c> after a position, or for position 0 the whole result.</summary>
[ConsulStruct]
public sealed class KvListChangesRequest : ChangesRequest
{
    /// <summary>The memory is only valid until the RPC completes.</summary>
    public ReadOnlyMemory<byte> Prefix { get; set; }

    /// <summary>The <see cref="KvListDigest"/> of the entries that the caller holds.</summary>
    public ulong Digest { get; set; }

    internal override int HashTarget() => HashCode.Combine(HashBytes(Prefix.Span), View);
}

/// <summary>How the result of <c>KVS.List</c> has changed since the caller's position.</summary>
[ConsulStruct]
public sealed record KvListChanges : IChangeSet
{
    public static readonly KvListChanges None = new() { Behind = true };

    public ulong Index { get; init; }

    public string View { get; init; } = "";

    public bool Resync { get; init; }

    /// <summary>Whether the caller's digest made a resync unnecessary. Like a resync, such a reply ends the wait early.</summary>
    public bool Revalidated { get; init; }

    /// <summary>Whether the server cannot relate its state to a position yet. The reply is then unusable.</summary>
    public bool Behind { get; init; }

    /// <summary>The index that <c>KVS.List</c> reports in the same state. It also depends on tombstones and on unreadable keys.</summary>
    public ulong ListIndex { get; init; }

    /// <summary>In a resync, the full contents in key order.</summary>
    public IReadOnlyList<KvRow> Entries { get; init; } = [];

    /// <summary>The last change to each key, in key order; empty in a resync.</summary>
    public IReadOnlyList<KvEvent> Changes { get; init; } = [];
}

/// <summary>The changes that one write or transaction made, in order.</summary>
/// <param name="Index">The Raft index of the write. A stream can resume from it.</param>
[ConsulStruct]
public sealed record KvCommit(ulong Index, IReadOnlyList<KvEvent> Changes);

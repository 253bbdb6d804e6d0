using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests the changes to a key or prefix after <see cref="QueryRequest.MinQueryIndex"/>, or for index 0 its contents.</summary>
[ConsulStruct]
public sealed class KvChangesRequest : QueryRequest
{
    /// <summary>The key or prefix. The memory is only valid until the RPC completes.</summary>
    public ReadOnlyMemory<byte> Key { get; set; }

    public bool Recurse { get; set; }

    /// <summary>The <see cref="KvChangeSet.View"/> of the previous reply. Another view causes a resync; empty skips that check.</summary>
    public string View { get; set; } = "";

    /// <summary>Keeps the index, which is the caller's position, and shortens the wait instead. Zero would select the default.</summary>
    internal override QueryRequest CopyWithoutBlocking()
    {
        QueryRequest copy = Copy();
        copy.MaxQueryTime = TimeSpan.FromTicks(1);
        return copy;
    }

    internal bool Accepts(string view) => View.Length == 0 || View == view;
}

/// <summary>The next part of a change stream. Immutable, and shared between the consumers at one position.</summary>
[ConsulStruct]
public sealed record KvChangeSet
{
    /// <summary>The view of a token that may read every selected key.</summary>
    public const string FullView = "all";

    public static readonly KvChangeSet None = new();

    /// <summary>The index to resume from. It also advances while the selected keys do not change.</summary>
    public ulong Index { get; init; }

    /// <summary>Identifies the permissions that filtered the stream.</summary>
    public string View { get; init; } = "";

    /// <summary>Whether <see cref="Entries"/> replaces everything that the caller has.</summary>
    public bool Resync { get; init; }

    /// <summary>Whether the reply reached its size limit, so that further changes are available immediately.</summary>
    public bool More { get; init; }

    /// <summary>Whether the server has not applied the caller's index. Only the leader can tell whether that index is valid.</summary>
    public bool Behind { get; init; }

    /// <summary>In a resync, the full contents in key order.</summary>
    public IReadOnlyList<DirEntry> Entries { get; init; } = [];

    /// <summary>The changes in commit order; empty in a resync.</summary>
    public IReadOnlyList<KvCommit> Commits { get; init; } = [];

    public bool IsEmpty => !Resync && Commits.Count == 0;
}

/// <summary>The changes that one write or transaction made, in order.</summary>
/// <param name="Index">The Raft index of the write. A stream can resume from it.</param>
[ConsulStruct]
public sealed record KvCommit(ulong Index, IReadOnlyList<KvEvent> Changes);

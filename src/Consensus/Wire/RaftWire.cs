using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Wire;

/// <summary>Versions and limits of Raft connections.</summary>
internal static class RaftWire
{
    /// <summary>The version that every message carries.</summary>
    public const int ProtocolVersion = 3;

    /// <summary>The oldest version that is answered.</summary>
    public const int ProtocolVersionMin = 2;

    /// <summary>The newest form of <see cref="RaftRpc.InstallSnapshot"/>: with a configuration; 0 has a list of addresses.</summary>
    public const int SnapshotVersion = 1;

    /// <summary>
    /// Longest AppendEntries taken: what an array holds. What a leader has in its log every follower has to take, or nothing is
    /// committed any more, and there may be entries from before commands had a limit, or of peers that have none.
    /// </summary>
    public static int AppendBytesMax => Array.MaxLength;

    /// <summary>Longest request of any other kind; the largest holds the configuration twice.</summary>
    public const int RequestBytesMax = 1 << 20;

    /// <summary>Longest error text and longest answer.</summary>
    public const int AnswerBytesMax = 64 << 10;

    /// <summary>Entries in one AppendEntries; peers send 64.</summary>
    public const int EntriesMax = 4096;

    /// <summary>The answer to a header that is not acceptable.</summary>
    public const string UnsupportedProtocol = "operation not supported with current protocol version";

    private const string WrongClusterPrefix = "part of wrong cluster '";
    private const string ExpectedPrefix = "' (expected '";
    private const string ExpectedSuffix = "')";

    public static string WrongCluster(string cluster, string expected) =>
        $"{WrongClusterPrefix}{cluster}{ExpectedPrefix}{expected}{ExpectedSuffix}";

    /// <summary>The peer's own cluster ID out of a <see cref="WrongCluster"/> error; null for any other error.</summary>
    public static string? ReadExpectedCluster(string error) =>
        error.StartsWith(WrongClusterPrefix, StringComparison.Ordinal) && error.Split(ExpectedPrefix) is [_, var rest]
            && rest.EndsWith(ExpectedSuffix, StringComparison.Ordinal) ? rest[..^ExpectedSuffix.Length] : null;

    /// <summary>The <c>ip:port</c> that a request names as its sender; null for the one type that names none.</summary>
    public static string? SenderOf(RaftRequest request) => request switch
    {
        AppendRequest append => append.Leader,
        VoteRequest vote => vote.Candidate,
        PreVoteRequest preVote => preVote.Candidate,
        InstallSnapshotRequest install => install.Leader,
        _ => null,
    };

    public static string UnsupportedSnapshot(long version) => $"unsupported snapshot version {version}";

    public static RaftRpc TypeOf(RaftRequest request) => request switch
    {
        AppendRequest => RaftRpc.AppendEntries,
        VoteRequest => RaftRpc.RequestVote,
        InstallSnapshotRequest => RaftRpc.InstallSnapshot,
        TimeoutNowRequest => RaftRpc.TimeoutNow,
        PreVoteRequest => RaftRpc.PreVote,
        _ => throw new ArgumentException($"{request.GetType().Name} has no form on the wire", nameof(request)),
    };

    public static int BytesMax(RaftRpc rpc) => rpc == RaftRpc.AppendEntries ? AppendBytesMax : RequestBytesMax;
}

using System.Globalization;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Wire;

/// <summary>Versions and limits of Raft connections.</summary>
internal static class RaftWire
{
    /// <summary>The version that every message carries.</summary>
    public const int ProtocolVersion = 3;

    /// <summary>The oldest supported protocol version.</summary>
    public const int ProtocolVersionMin = 2;

    /// <summary>
    /// The newest <see cref="RaftRpc.InstallSnapshot"/> format, which has a configuration. Version 0 has a list of addresses.
    /// </summary>
    public const int SnapshotVersion = 1;

    /// <summary>
    /// Maximum size of an AppendEntries request: the maximum array length. Followers must accept anything in the leader's log, or commits
    /// would stop, and the log may contain entries that predate the command size limit or that come from peers without one.
    /// </summary>
    public static int AppendBytesMax => Array.MaxLength;

    /// <summary>Maximum size of any other request. The largest request contains the configuration twice.</summary>
    public const int RequestBytesMax = 1 << 20;

    /// <summary>Maximum size of an error message or a reply.</summary>
    public const int ReplyBytesMax = 64 << 10;

    /// <summary>Maximum number of entries in one AppendEntries request; peers send up to 64.</summary>
    public const int EntriesMax = 4096;

    /// <summary>The error for a request with an unsupported protocol version.</summary>
    public const string UnsupportedProtocol = "operation not supported with current protocol version";

    private const string LevelPrefix = UnsupportedProtocol + "; state level ";
    private const string WrongClusterPrefix = "part of wrong cluster '";
    private const string ExpectedPrefix = "' (expected '";
    private const string ExpectedSuffix = "')";

    public static string WrongCluster(string cluster, string expected) =>
        $"{WrongClusterPrefix}{cluster}{ExpectedPrefix}{expected}{ExpectedSuffix}";

    /// <summary>Extracts the peer's cluster ID from a <see cref="WrongCluster"/> error. Returns null for any other error.</summary>
    public static string? ReadExpectedCluster(string error) =>
        error.StartsWith(WrongClusterPrefix, StringComparison.Ordinal) && error.Split(ExpectedPrefix) is [_, var rest]
            && rest.EndsWith(ExpectedSuffix, StringComparison.Ordinal) ? rest[..^ExpectedSuffix.Length] : null;

    /// <summary>
    /// Returns the error that accepts a greeting. It carries this server's state level only for a peer that sent its own, because other
    /// peers take any addition for a rejection.
    /// </summary>
    public static string AcceptGreeting(int level, int peerLevel) =>
        peerLevel == 0 ? UnsupportedProtocol : LevelPrefix + level.ToString(CultureInfo.InvariantCulture);

    /// <summary>Extracts the peer's state level from an <see cref="AcceptGreeting"/> error. Returns null for any other error.</summary>
    public static int? ReadAcceptedLevel(string error)
    {
        if (error == UnsupportedProtocol) return 0;
        return error.StartsWith(LevelPrefix, StringComparison.Ordinal)
            && int.TryParse(error.AsSpan(LevelPrefix.Length), CultureInfo.InvariantCulture, out int level) ? level : null;
    }

    /// <summary>Returns the error for a peer that cannot apply the log, or null if it can.</summary>
    public static string? CheckLevel(int peerLevel, int requiredLevel) => peerLevel >= requiredLevel ? null
        : $"the cluster has state level {requiredLevel}, but the peer supports only level {peerLevel} and must be upgraded";

    /// <summary>Returns the sender's <c>ip:port</c> from a request, or null for TimeoutNow, which has no sender field.</summary>
    public static string? GetSender(RaftRequest request) => request switch
    {
        AppendRequest append => append.Leader,
        VoteRequest vote => vote.Candidate,
        PreVoteRequest preVote => preVote.Candidate,
        InstallSnapshotRequest install => install.Leader,
        _ => null,
    };

    public static string UnsupportedSnapshot(long version) => $"unsupported snapshot version {version}";

    public static RaftRpc GetType(RaftRequest request) => request switch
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

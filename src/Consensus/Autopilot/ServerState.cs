namespace Consul.Fast.Consensus.Autopilot;

/// <summary>Autopilot's view of a server in the configuration. Immutable.</summary>
/// <param name="Server">The server, with its address taken from the Raft configuration.</param>
/// <param name="Role">One of <see cref="AutopilotRole"/>.</param>
/// <param name="Stats">The Raft stats from the server's last reply.</param>
/// <param name="Healthy">Whether the leader considers the server healthy.</param>
/// <param name="StableSince">Wall-clock time of the last change in the server's health.</param>
/// <param name="NodeType">The server's intended role: a voter or a read replica.</param>
public sealed record ServerState(
    KnownServer Server,
    string Role,
    ServerProgress Stats,
    bool Healthy,
    DateTimeOffset StableSince,
    string NodeType = ServerState.VoterType)
{
    public const string VoterType = "voter";
    public const string ReadReplicaType = "read-replica";

    /// <summary><see cref="StableSince"/> on the leader's monotonic clock; meaningless on other servers.</summary>
    public TimeSpan StableAt { get; init; }

    public bool HasVote => Role is AutopilotRole.Leader or AutopilotRole.Voter;

    /// <summary>Whether the server is a healthy non-voter that is meant to vote.</summary>
    public bool AwaitsPromotion => Role == AutopilotRole.NonVoter && Healthy && !Server.IsReadReplica;

    /// <summary>Whether the server is a follower with a vote that it is not meant to have.</summary>
    public bool AwaitsDemotion => Role == AutopilotRole.Voter && Server.IsReadReplica;
}

/// <summary>A server's role in Raft. The strings are used on the wire and in the API.</summary>
public static class AutopilotRole
{
    public const string None = "none";
    public const string Leader = "leader";
    public const string Voter = "voter";
    public const string NonVoter = "non-voter";
    public const string Staging = "staging";
}

/// <summary>The Raft progress of a server.</summary>
/// <param name="LastContactNs">Nanoseconds since the server's last contact with the leader.</param>
/// <param name="LastTerm">Term of the server's last log entry; 0 if unknown.</param>
/// <param name="LastIndex">Index of the server's last log entry.</param>
public readonly record struct ServerProgress(long LastContactNs, ulong LastTerm, ulong LastIndex);

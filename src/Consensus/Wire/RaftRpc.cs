namespace Consul.Fast.Consensus.Wire;

/// <summary>The type byte that precedes each request on a Raft connection.</summary>
internal enum RaftRpc : byte
{
    AppendEntries = 0,
    RequestVote = 1,

    /// <summary>The request is followed by the number of raw bytes that it specifies.</summary>
    InstallSnapshot = 2,
    TimeoutNow = 3,

    /// <summary>Supported only by Consul.Fast servers; other servers close the connection.</summary>
    PreVote = 4,
}

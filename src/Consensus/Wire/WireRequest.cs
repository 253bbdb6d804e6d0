using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Wire;

/// <summary>A received request, with the fields that are validated before it is passed to Raft.</summary>
/// <param name="ProtocolVersion">Version in the header.</param>
internal readonly record struct WireRequest(RaftRequest Request, long ProtocolVersion)
{
    /// <summary>The ID of the server that a peer expects when it opens a connection; null or empty for none.</summary>
    public string? Addressee { get; init; }

    /// <summary>The cluster ID that a peer sends when it opens a connection; null or empty for none.</summary>
    public string? Cluster { get; init; }

    /// <summary>The state level that a peer sends when it opens a connection.</summary>
    public int Level { get; init; }

    /// <summary>The format version of a snapshot request.</summary>
    public long SnapshotVersion { get; init; }

    /// <summary>Number of raw bytes that follow a snapshot request.</summary>
    public long Size { get; init; }

    /// <summary>False when the configuration of a snapshot request is malformed.</summary>
    public bool HasConfiguration { get; init; }

    /// <summary>Whether the protocol version is supported. Heartbeats are not checked.</summary>
    public bool IsSupported =>
        Request is AppendRequest { Heartbeat: true } || ProtocolVersion is >= RaftWire.ProtocolVersionMin and <= RaftWire.ProtocolVersion;
}

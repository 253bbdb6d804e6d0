namespace Consul.Fast.Consensus.Autopilot;

/// <summary>A server as seen in the gossip pool and the catalog. Immutable.</summary>
/// <param name="Id">The node ID, which is also the Raft server ID.</param>
/// <param name="Name">The node name.</param>
/// <param name="Address">The RPC address, <c>ip:port</c>.</param>
/// <param name="Status">One of <see cref="NodeStatus"/>.</param>
/// <param name="Version">The server's build version.</param>
/// <param name="RaftVersion">The server's Raft protocol version.</param>
/// <param name="Meta">The node metadata; null until the node is in the catalog.</param>
public sealed record KnownServer(
    string Id,
    string Name,
    string Address,
    string Status,
    string Version = "",
    int RaftVersion = 0,
    IReadOnlyList<KeyValuePair<string, string>>? Meta = null)
{
    /// <summary>Whether the server is configured never to vote.</summary>
    public bool IsReadReplica { get; init; }
}

/// <summary>A server's status in the gossip pool. The strings are used on the wire and in the API.</summary>
public static class NodeStatus
{
    public const string Unknown = "unknown";

    /// <summary>Includes leaving servers, which must not be removed until they have left.</summary>
    public const string Alive = "alive";
    public const string Failed = "failed";
    public const string Left = "left";
}

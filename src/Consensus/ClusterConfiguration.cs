namespace Consul.Fast.Consensus;

/// <summary>The servers of a Raft cluster. Immutable.</summary>
public sealed record ClusterConfiguration(IReadOnlyList<RaftServer> Servers)
{
    public static readonly ClusterConfiguration Empty = new([]);

    /// <summary>Returns true if <paramref name="id"/> may vote and become a candidate.</summary>
    public bool IsVoter(string id) => Servers.Any(s => s.Id == id && s.Suffrage == Suffrage.Voter);

    public string[] ListVoterIds() => [.. from server in Servers where server.Suffrage == Suffrage.Voter select server.Id];
}

/// <param name="Suffrage">Whether the server is a voter.</param>
/// <param name="Id">The node ID (a UUID string).</param>
/// <param name="Address">The RPC address, <c>ip:port</c>.</param>
public sealed record RaftServer(Suffrage Suffrage, string Id, string Address);

/// <summary>The numeric values are part of the wire format.</summary>
public enum Suffrage
{
    Voter = 0,
    NonVoter = 1,
    Staging = 2,
}

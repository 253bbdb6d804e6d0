using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Keeps the Raft configuration in sync with the servers in the LAN pool. Called only on the leader, sequentially, by the member
/// reconciler.
/// </summary>
internal interface IServerMembership
{
    /// <summary>
    /// Whether the pool does not even know a quorum of the voters. Raft needs no gossip, so it can elect a leader before the agents have
    /// found each other again. An agent's absence from the pool then proves nothing.
    /// </summary>
    bool IsPoolSplit { get; }

    /// <summary>
    /// Ensures that an alive server of this datacenter is in the Raft configuration with its current address. Does nothing if it already
    /// is. If the pool has two servers in bootstrap mode, only logs the conflict.
    /// </summary>
    /// <returns>Null on success, or an error message, in which case the member must not be registered.</returns>
    ValueTask<string?> AddAsync(Member member, ServerTags server);

    /// <summary>Removes a server that has left or been reaped from the Raft configuration.</summary>
    /// <returns>Null on success, or an error message, in which case the node must not be deregistered.</returns>
    ValueTask<string?> RemoveAsync(string name, ServerTags server);
}

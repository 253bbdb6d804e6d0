using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Forces a failed member into the left state in the gossip pools.</summary>
internal static class ForceLeave
{
    /// <summary>Sends the leave intent to the LAN pool, then to the WAN pool, where server names have a datacenter suffix.</summary>
    /// <param name="wan">Null if there is no WAN pool.</param>
    /// <param name="prune">Whether to also remove the node from the member list.</param>
    /// <returns>Null on success, otherwise the error.</returns>
    public static async Task<string?> AnnounceAsync(IGossipPool lan, IGossipPool? wan, string datacenter, string node, bool prune)
    {
        bool hasLeft = await lan.ForceLeaveAsync(node, prune);
        if (hasLeft && wan is not null)
        {
            string suffix = "." + datacenter;
            hasLeft = await wan.ForceLeaveAsync(node.EndsWith(suffix, StringComparison.Ordinal) ? node : node + suffix, prune);
        }

        return hasLeft ? null : PoolErrors.RemovalTimeout;
    }
}

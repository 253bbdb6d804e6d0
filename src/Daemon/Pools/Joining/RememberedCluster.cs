using System.Net;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>What the live servers of a pool show about its cluster. Clients prove nothing, because they may have moved.</summary>
internal enum PoolKind
{
    /// <summary>A server has the remembered lineage or, if the agent remembers no cluster ID, a remembered name and address.</summary>
    Own,

    /// <summary>A server has a remembered name and address, but not the lineage: the cluster was rebuilt, or returned to Consul.</summary>
    SameHosts,

    NoServer,

    /// <summary>The servers are unknown, and there are no two cluster IDs to compare. Consul's servers and new servers have none.</summary>
    Unidentified,

    /// <summary>The servers are unknown, and announce another lineage.</summary>
    Other,
}

/// <summary>What an agent knows about the cluster that it belongs to. Pure.</summary>
/// <param name="Id">The cluster ID; empty if unknown.</param>
/// <param name="FormerMembers">The other members in the Serf snapshot at the start, by name.</param>
/// <param name="Servers">The other servers that the agent has met since.</param>
internal sealed record RememberedCluster(string Id, IReadOnlyDictionary<string, IPEndPoint> FormerMembers, IReadOnlyList<Member> Servers)
{
    public static IPEndPoint GetAddress(Member member) => new(member.Address, member.Port);

    public static bool IsLiveServer(Member member) => member.IsServer && member.Status == MemberStatus.Alive;

    public PoolKind Classify(IReadOnlyList<Member> pool)
    {
        Member[] servers = [.. pool.Where(IsLiveServer)];
        if (servers.Length == 0) return PoolKind.NoServer;
        if (servers.Any(HasSameLineage)) return PoolKind.Own;
        if (servers.Any(IsKnownHost)) return Id.Length == 0 ? PoolKind.Own : PoolKind.SameHosts;
        return Id.Length > 0 && servers.Any(static server => server.Tag(ServerTags.ClusterTag).Length > 0)
            ? PoolKind.Other : PoolKind.Unidentified;
    }

    public bool IsOwnServer(Member member) => IsLiveServer(member) && (HasSameLineage(member) || IsKnownHost(member));

    /// <summary>Returns whether a server of this cluster has sent the listing.</summary>
    public bool IsFromOwnServer(PoolListing listing) =>
        listing.Members.Any(member => IsOwnServer(member) && GetAddress(member).Equals(listing.Source));

    private bool HasSameLineage(Member server) => ClusterId.HaveSameLineage(Id, server.Tag(ServerTags.ClusterTag));

    private bool IsKnownHost(Member server) => GetAddress(server).Equals(FormerMembers.GetValueOrDefault(server.Name))
        || Servers.Any(known => known.Name == server.Name && GetAddress(known).Equals(GetAddress(server)));
}

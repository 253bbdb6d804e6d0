using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Derives the known datacenters from the servers in the WAN pool.</summary>
internal static class KnownDatacenters
{
    /// <summary>
    /// Returns the local datacenter first, as the nearest, followed in name order by every other datacenter that has a server that has not
    /// left.
    /// </summary>
    public static IReadOnlyList<string> Get(string own, IMembership? wan)
    {
        if (wan is null) return [own];
        var others = new SortedSet<string>(StringComparer.Ordinal);
        foreach (Member member in wan.Members)
        {
            if (member.Status != MemberStatus.Left && ServerTags.TryRead(member, out ServerTags server)) others.Add(server.Datacenter);
        }

        others.Remove(own);
        return [own, .. others];
    }
}

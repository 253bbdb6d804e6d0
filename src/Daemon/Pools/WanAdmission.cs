using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Admits only servers to the WAN pool, from any datacenter. Pure.</summary>
internal sealed class WanAdmission : IPoolAdmission
{
    public bool Admits(Member candidate) => ValidateMerge([candidate]) is null;

    public bool AdmitsMerge(IReadOnlyList<Member> members) => ValidateMerge(members) is null;

    /// <summary>Returns why the pool of these members must not be merged with this pool, or null if the merge is allowed.</summary>
    public string? ValidateMerge(IReadOnlyList<Member> members)
    {
        foreach (Member member in members)
        {
            if (!ServerTags.TryRead(member, out _)) return $"Member '{member.Name}' is not a server";
        }

        return null;
    }
}

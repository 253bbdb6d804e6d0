using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Recognizes agents whose hosts were cloned with their node ID.</summary>
internal static class ClonedMembers
{
    /// <summary>Returns whether a live member has the same ID. If it also has the same address, the agent was only renamed.</summary>
    public static bool IsCloneOf(this Member member, Member original) =>
        original.Status == MemberStatus.Alive && original.Tag("id") == member.Tag("id") && original.Name != member.Name
        && (original.Port != member.Port || !original.Address.Equals(member.Address));
}

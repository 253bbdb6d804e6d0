using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Decides which nodes may join the LAN pool: agents of the same datacenter and segment, with unique node IDs. Fast enough to run on the
/// pool's event loop.
/// </summary>
/// <param name="border">Rejects merges with the pools of other clusters.</param>
internal sealed class LanAdmission(string node, string nodeId, string datacenter, ForeignServerFilter border) : IPoolAdmission
{
    /// <summary>The default segment. Other network segments are not supported.</summary>
    private const string Segment = "";

    /// <summary>Older agents used their host's ID as the node ID, so several agents could share one.</summary>
    private static readonly Version s_uniqueIdsSince = new(0, 8, 5);

    /// <inheritdoc/>
    /// <remarks>
    /// A single server of another cluster is admitted, so that all members learn when such a server has replaced one of this cluster's.
    /// </remarks>
    public bool Admits(Member candidate) => Validate([candidate]) is null;

    public bool AdmitsMerge(IReadOnlyList<Member> members) => ValidateMerge(members) is null;

    /// <summary>Returns why the pool of these members must not be merged with this pool, or null if the merge is allowed.</summary>
    /// <remarks>Two other members that share an ID do not prevent a merge, or they would keep all further agents out.</remarks>
    public string? ValidateMerge(IReadOnlyList<Member> members) =>
        Validate(members) ?? (members is [Member joining] ? FindOriginal(joining) : null) ?? border.ValidateMerge(members);

    private static bool HasUniqueId(Member member) => member.Tag("id").Length > 0
        && BuildVersion.TryFind(member.Tag("build"), out string version) && BuildVersion.IsAtLeast(version, s_uniqueIdsSince);

    private string? Validate(IReadOnlyList<Member> members)
    {
        foreach (Member member in members)
        {
            string id = member.Tag("id");
            if (id.Length > 0)
            {
                if (member.Status == MemberStatus.Left) continue;
                if (id == nodeId && member.Name != node && !IsEarlierSpelling(member))
                    return $"Member '{member.Name}' has conflicting node ID '{id}' with this agent's ID";
            }

            if (FindLocationError(member) is { } error) return error;
        }

        return null;
    }

    /// <summary>Returns whether a member with this agent's ID is this agent before a restart, with its name in another case.</summary>
    private bool IsEarlierSpelling(Member member) =>
        member.Name.Equals(node, StringComparison.OrdinalIgnoreCase) && border.Members.Find(node)?.IsCloneOf(member) == false;

    /// <summary>Returns an error if a joining agent is a clone of a live member.</summary>
    private string? FindOriginal(Member joining)
    {
        MemberList members = border.Members;
        if (!HasUniqueId(joining) || members.Find(joining.Name) is { Status: MemberStatus.Alive }) return null;
        return members.FirstOrDefault(joining.IsCloneOf) is { } original
            ? $"Member '{joining.Name}' has conflicting node ID '{joining.Tag("id")}' with member '{original.Name}'" : null;
    }

    private string? FindLocationError(Member member)
    {
        bool isAgent = member.Tag("role") == "node" || ServerTags.TryRead(member, out _);
        string elsewhere = member.Tag("dc");
        if (isAgent && elsewhere != datacenter) return $"Member '{member.Name}' part of wrong datacenter '{elsewhere}'";
        string segment = member.Tag("segment");
        return segment == Segment ? null : $"Member '{member.Name}' part of wrong segment '{segment}' (expected '{Segment}')";
    }
}
